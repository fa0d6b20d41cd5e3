using System.Text;

namespace Ha.Hocon;

/// <summary>Parses HOCON text into a syntax tree, following the HOCON specification. After an error it resumes at the
/// next comma, newline or closing bracket, so that one run reports several errors.</summary>
internal sealed class HoconParser(HoconText text, HoconIncludes includes, DiagnosticList diagnostics)
{
    /// <summary>The maximum nesting depth: far more than real files need, and far less than would overflow the
    /// stack.</summary>
    public const int MaxDepth = 256;

    private int _depth;
    private bool _isGivenUp;

    /// <summary>Parses the whole document.</summary>
    public HoconNode Parse()
    {
        text.SkipBlanks(overLines: true);
        var at = text.At;
        HoconNode root = text.Here switch
        {
            '[' => ParseList([]),
            '{' => ParseObject([]),
            _ => new HoconNode.Object(at, ParseEntries([], isRoot: true)),
        };
        text.SkipBlanks(overLines: true);
        if (!text.IsEnd && !diagnostics.IsFull)
        {
            diagnostics.Error(
                "HA1001", text.At, $"unexpected '{HoconText.Show(text.Here)}' after the end of the document",
                    "remove the remaining text, or check for an extra closing brace");
        }

        return root;
    }

    private HoconNode.Object ParseObject(IReadOnlyList<string> path)
    {
        var at = text.At;
        text.Take();
        if (IsTooDeep(at))
        {
            return new HoconNode.Object(at, []);
        }

        var entries = ParseEntries(path, isRoot: false);
        _depth--;
        Close('}', at);
        return new HoconNode.Object(at, entries);
    }

    private HoconNode.List ParseList(IReadOnlyList<string> path)
    {
        var at = text.At;
        text.Take();
        var items = new List<HoconNode>();
        if (IsTooDeep(at))
        {
            return new HoconNode.List(at, items);
        }

        var mayHaveComma = false;
        while (SkipToNext(']', ref mayHaveComma))
        {
            if (text.Here == '}')
            {
                break;
            }

            if (ParseValue([.. path, $"[{items.Count}]"]) is { } item)
            {
                WarnOfBlanks(item);
                items.Add(item);
                ExpectSeparator(']');
            }
            else
            {
                Recover(']');
            }
        }

        _depth--;
        Close(']', at);
        return new HoconNode.List(at, items);
    }

    private void Close(char closing, Position openedAt)
    {
        if (text.Here == closing)
        {
            text.Take();
        }
        else if (!diagnostics.IsFull && !_isGivenUp)
        {
            diagnostics.Error(
                "HA1002", openedAt, $"this {(closing == ']' ? '[' : '{')} is never closed",
                text.IsEnd ? $"add {closing}" : $"add {closing} before line {text.At.Line}, column {text.At.Column}");
        }
    }

    private bool IsTooDeep(Position at)
    {
        if (++_depth <= MaxDepth)
        {
            return false;
        }

        diagnostics.Error("HA1003", at, $"values are nested more than {MaxDepth} levels deep, which exceeds the limit", "check for a missing } or ]");
        text.SkipToEnd();
        _isGivenUp = true;
        return true;
    }

    // Skips whitespace, newlines and one comma to reach the next element or field. Returns false at the closing bracket
    // or the end of the input.
    private bool SkipToNext(char closing, ref bool mayHaveComma)
    {
        while (true)
        {
            text.SkipBlanks(overLines: true);
            if (text.IsEnd || diagnostics.IsFull || text.Here == closing)
            {
                return false;
            }

            if (text.Here != ',')
            {
                mayHaveComma = true;
                return true;
            }

            if (!mayHaveComma)
            {
                diagnostics.Error("HA1005", text.At, "unexpected comma with no value before it", "remove it");
            }

            mayHaveComma = false;
            text.Take();
        }
    }

    private List<HoconNode.Entry> ParseEntries(IReadOnlyList<string> path, bool isRoot)
    {
        var entries = new List<HoconNode.Entry>();
        var mayHaveComma = false;
        while (SkipToNext(isRoot ? '\0' : '}', ref mayHaveComma))
        {
            if (text.Here is '}' or ']')
            {
                if (text.Here == ']' && !isRoot)
                {
                    break;
                }

                diagnostics.Error("HA1004", text.At, $"this {text.Here} has no matching opening bracket", "remove it");
                text.Take();
            }
            else if (ParseEntry(path, entries))
            {
                ExpectSeparator('}');
            }
            else
            {
                Recover('}');
            }
        }

        return entries;
    }

    private bool ParseEntry(IReadOnlyList<string> path, List<HoconNode.Entry> entries)
    {
        if (IncludeStatement.IsHere(text))
        {
            return IncludeStatement.Parse(text, includes, path, entries, diagnostics);
        }

        var before = text.Save();
        if (HoconPaths.Read(text, isKey: true, diagnostics) is not { } parts)
        {
            return false;
        }

        List<string> whole = [.. path, .. parts.Select(part => part.Name)];
        if (ParseFieldValue(parts, whole, before) is not { } value)
        {
            return false;
        }

        for (var index = parts.Count - 1; index > 0; index--)
        {
            var at = parts[index].At;
            value = new HoconNode.Object(at, [new HoconNode.Entry(at, parts[index].Name, value)]);
        }

        entries.Add(new HoconNode.Entry(parts[0].At, parts[0].Name, value));
        return true;
    }

    private HoconNode? ParseFieldValue(List<PathPart> parts, List<string> path, HoconText.Mark before)
    {
        var afterKey = text.Save();
        var at = text.At;
        text.SkipBlanks(overLines: true);
        switch (text.Here)
        {
            case '{':
                return ParseValue(path);
            case '=' or ':':
                text.Take();
                return ParseValueAfterSeparator(path, at);
            case '+' when text.Ahead(1) == '=':
                text.Skip(2);
                return ParseValueAfterSeparator(path, at) is { } added
                    ? new HoconNode.Concatenation(
                        added.At, [new HoconNode.PreviousValue(parts[^1].At), new HoconNode.List(added.At, [added])])
                    : null;
        }

        text.GoBack(afterKey);
        var name = string.Join('.', path);
        var isAfterComma = text.IsAfterComma(before);
        diagnostics.Error(
            "HA1006", parts[0].At,
            isAfterComma ? $"the comma ends the previous setting, so '{name}' is read as a new key, which has no value"
                : $"'{name}' has no value: expected '=' or '{{' after the key",
            isAfterComma ? "if the comma is part of a value, put the whole value in quotes"
                : "", length: Math.Max(1, parts[^1].Name.Length));
        return null;
    }

    private HoconNode? ParseValueAfterSeparator(IReadOnlyList<string> path, Position keyEndsAt)
    {
        text.SkipBlanks(overLines: true);
        if (!text.IsEnd && text.Here is not ('}' or ',' or ']'))
        {
            return ParseValue(path);
        }

        diagnostics.Error(
            "HA1007", keyEndsAt, $"'{string.Join('.', path)}' has no value", "add a value, or \"\" for an empty string");
        return null;
    }

    // Parses a value or a concatenation of values, up to a newline, a comma or a closing bracket.
    private HoconNode? ParseValue(IReadOnlyList<string> path)
    {
        var at = text.At;
        var parts = new List<HoconNode>();
        while (!text.IsEnd && text.Here is not ('\n' or ',' or '}' or ']') && !text.IsComment)
        {
            if (ParsePart(path, isFirst: parts.Count == 0) is not { } part)
            {
                return null;
            }

            parts.Add(part);
        }

        if (text.IsComment && parts is [.., HoconNode.Scalar { IsQuoted: false } last])
        {
            diagnostics.Warning(
                "HA1101", text.At, $"the {(text.Here == '#' ? "#" : "//")} directly after '{last.Text}' starts a comment, so the rest of the line is not part of the value",
                "put the whole value in quotes, or add a space before the comment");
        }

        while (parts is [.., HoconNode.Blank])
        {
            parts.RemoveAt(parts.Count - 1);
        }

        StrayCharacters.Warn(parts, diagnostics);
        return parts.Count switch
        {
            0 => null,
            1 => parts[0],
            _ => new HoconNode.Concatenation(at, parts),
        };
    }

    private HoconNode? ParsePart(IReadOnlyList<string> path, bool isFirst)
    {
        var at = text.At;
        if (HoconText.IsBlank(text.Here))
        {
            var blank = new StringBuilder();
            while (HoconText.IsBlank(text.Here))
            {
                blank.Append(text.Take());
            }

            return new HoconNode.Blank(at, blank.ToString());
        }

        return text.Here switch
        {
            '{' => ParseObject(path),
            '[' => ParseList(path),
            '"' => HoconStrings.Quoted(text, diagnostics, warnsOfSubstitutions: true) is { } quoted
                ? new HoconNode.Scalar(at, quoted, IsQuoted: true)
                : null,
            '$' => ParseSubstitution(),
            _ => HoconStrings.Unquoted(text, isFirst, diagnostics),
        };
    }

    private void WarnOfBlanks(HoconNode item)
    {
        if (item is HoconNode.Scalar { IsQuoted: false } scalar && scalar.Text.Any(HoconText.IsBlank))
        {
            diagnostics.Warning(
                "HA1102", item.At, $"'{scalar.Text}' is one element of the list, not several, because spaces do not separate elements",
                "separate the elements with commas, or put the element in quotes", length: scalar.Text.Length);
        }
    }

    private HoconNode.Substitution? ParseSubstitution()
    {
        var at = text.At;
        text.Take();
        if (text.Here != '{')
        {
            diagnostics.Error("HA1020", at, "unquoted text may not contain '$'", "put the text in quotes, or write ${KEY} to substitute the value of another key");
            return null;
        }

        text.Take();
        var isOptional = text.Here == '?';
        text.Skip(isOptional ? 1 : 0);
        if (HoconPaths.Read(text, isKey: false, diagnostics) is not { } parts)
        {
            SkipSubstitution();
            return null;
        }

        text.Take();
        return new HoconNode.Substitution(at, [.. parts.Select(part => part.Name)], isOptional, includes.Scopes);
    }

    private void SkipSubstitution()
    {
        for (var open = 1; open > 0 && !text.IsEnd && text.Here != '\n';)
        {
            open += text.Take() switch { '{' => 1, '}' => -1, _ => 0 };
        }
    }

    private void ExpectSeparator(char closing)
    {
        text.SkipBlanks(overLines: false);
        if (text.IsEnd || text.Here is '\n' or ',' || text.Here == closing || diagnostics.IsFull)
        {
            return;
        }

        if (text.Here is '}' or ']')
        {
            // The parser of the enclosing list or object reports a mismatched bracket.
            return;
        }

        diagnostics.Error(
            "HA1016", text.At, $"a comma or a new line is expected, not '{HoconText.Show(text.Here)}'");
        Recover(closing);
    }

    // Error recovery: skips to the next comma, newline or closing bracket at the same nesting level.
    private void Recover(char closing)
    {
        var depth = 0;
        while (!text.IsEnd && !(depth == 0 && text.Here is '\n' or ','))
        {
            switch (text.Here)
            {
                case '{' or '[':
                    depth++;
                    break;
                case '}' or ']' when depth == 0:
                    if (text.Here == closing)
                    {
                        return;
                    }

                    break;
                case '}' or ']':
                    depth--;
                    break;
                case '"':
                    SkipQuoted();
                    continue;
            }

            text.Take();
        }
    }

    private void SkipQuoted()
    {
        text.Take();
        while (!text.IsEnd && text.Here is not ('"' or '\n'))
        {
            text.Skip(text.Here == '\\' ? 2 : 1);
        }

        if (text.Here == '"')
        {
            text.Take();
        }
    }
}
