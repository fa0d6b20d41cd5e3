using System.Text;

namespace Ha.Vrrp.Keepalived;

/// <summary>Preprocesses keepalived.conf: strips comments and expands includes, conditions, parameters, sequences and
/// lists. Based on the keepalived.conf man page and the output of <c>keepalived -d</c>. The expanded size is limited,
/// because a short file can expand to a huge one.</summary>
internal sealed class KeepalivedLines(KeepalivedSource source, List<string> notes)
{
    /// <summary>The maximum number of characters after expansion.</summary>
    public const int MaxCharacters = 4 * 1024 * 1024;

    private const int MaxParameters = 1000;
    private const int MaxDepth = 20;

    private readonly List<(int Number, string Text)> _lines = [];
    private readonly Dictionary<string, string> _parameters = new(StringComparer.Ordinal)
    {
        ["_INSTANCE"] = source.ConfigId,
        ["_PWD"] = source.Folder,
        ["_HASH"] = "#",
        ["_BANG"] = "!",
    };

    private int _left = MaxCharacters;

    /// <summary>The error that makes the whole file unusable; empty if there is none.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>Returns the expanded lines, each with its source line number.</summary>
    public IReadOnlyList<(int Number, string Text)> Of(string text)
    {
        Read(text, source.Folder, null, 0);
        return _lines;
    }

    // Lines of an included file get the line number of the include statement.
    private void Read(string text, string directory, int? at, int depth)
    {
        var lines = text.ReplaceLineEndings("\n").Split('\n');
        for (var index = 0; index < lines.Length && Problem.Length == 0; index++)
        {
            var number = at ?? index + 1;
            var line = WithoutComment(lines[index]);
            if (KeepalivedMacros.IncludedName(line) is { } name)
            {
                Include(name, directory, number, depth);
                continue;
            }

            if (KeepalivedMacros.IsDefinition(line))
            {
                // A trailing backslash continues a definition on the next line.
                var whole = new StringBuilder(line);
                while (whole.Length > 0 && whole[^1] == '\\' && index + 1 < lines.Length)
                {
                    whole.Length--;
                    whole.Append('\n').Append(WithoutComment(lines[++index]));
                }

                line = whole.ToString();
            }

            Take(number, line, 0);
        }
    }

    private void Include(string name, string directory, int number, int depth)
    {
        if (source.Include is null || depth >= MaxDepth)
        {
            Problem = $"{number}: the import stopped, because the included file {name} was not read; " + (source.Include is null
                ? "this import cannot read other files, so replace the include line with the file's content"
                : $"includes are nested more than {MaxDepth} levels deep, so check whether a file includes itself");
            return;
        }

        var files = source.Include(name, directory);
        if (files.Count == 0)
        {
            notes.Add($"{number}: no file matches {name}, so nothing was included");
        }

        foreach (var (where, text) in files)
        {
            if (text is null)
            {
                Problem = $"{number}: a file that matches {name} cannot be read; check its permissions";
                return;
            }

            _parameters["_PWD"] = where;
            Read(text, where, number, depth + 1);
        }

        _parameters["_PWD"] = directory;
    }

    private void Take(int number, string line, int depth)
    {
        _left -= line.Length + 1;
        if (Problem.Length > 0 || _left < 0)
        {
            Problem = $"{number}: with its $variables expanded, the file exceeds the limit of {MaxCharacters} characters; look for variables that refer to each other";
            return;
        }

        if (line.StartsWith('@'))
        {
            var (condition, rest) = KeepalivedMacros.FirstWord(line[1..]);
            if (condition.StartsWith('^') ? condition[1..] != source.ConfigId : condition == source.ConfigId)
            {
                Take(number, rest, depth + 1);
            }
        }
        else if (KeepalivedMacros.IsDefinition(line))
        {
            var end = line.IndexOf('=', StringComparison.Ordinal);
            if (_parameters.Count < MaxParameters || _parameters.ContainsKey(line[1..end]))
            {
                _parameters[line[1..end]] = line[(end + 1)..].Trim();
            }
        }
        else if (KeepalivedMacros.Repetition(line) is { } repetition)
        {
            Repeat(number, repetition, depth);
        }
        else if (depth <= MaxDepth && Substitute(line) is { } changed)
        {
            const StringSplitOptions Lines = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
            foreach (var part in changed.Split('\n', Lines))
            {
                Take(number, part, depth + 1);
            }
        }
        else if (line.Length > 0)
        {
            _lines.Add((number, line));
        }
    }

    private void Repeat(int number, KeepalivedRepetition repetition, int depth)
    {
        foreach (var values in repetition.Rounds)
        {
            foreach (var (name, value) in repetition.Names.Zip(values))
            {
                _parameters[name] = value;
            }

            Take(number, repetition.Line, depth + 1);
            if (Problem.Length > 0)
            {
                return;
            }
        }
    }

    // Expands ${NAME} anywhere, and $NAME before whitespace or the end of the line. Undefined names are left as they
    // are. Returns null if nothing was expanded.
    private string? Substitute(string line)
    {
        StringBuilder? changed = null;
        var from = 0;
        for (var at = line.IndexOf('$', StringComparison.Ordinal); at >= 0; at = line.IndexOf('$', at + 1))
        {
            var isBraced = at + 1 < line.Length && line[at + 1] == '{';
            var start = isBraced ? at + 2 : at + 1;
            var end = start;
            while (end < line.Length && KeepalivedMacros.IsNameCharacter(line[end]))
            {
                end++;
            }

            var isWhole = isBraced
                ? end < line.Length && line[end] == '}'
                : end == line.Length || char.IsWhiteSpace(line[end]);
            if (!isWhole || !_parameters.TryGetValue(line[start..end], out var value))
            {
                continue;
            }

            changed ??= new StringBuilder();
            changed.Append(line, from, at - from).Append(value);
            from = isBraced ? end + 1 : end;
            at = from - 1;
            if (changed.Length > _left)
            {
                break;
            }
        }

        return changed?.Append(line, from, line.Length - from).ToString();
    }

    // The characters # and ! start a comment unless they are escaped or in double quotes. Single quotes do not protect
    // them.
    private static string WithoutComment(string line)
    {
        var isQuoted = false;
        for (var at = 0; at < line.Length; at++)
        {
            switch (line[at])
            {
                case '\\':
                    at++;
                    break;
                case '"':
                    isQuoted = !isQuoted;
                    break;
                case '#' or '!' when !isQuoted:
                    return line[..at].Trim();
            }
        }

        return line.Trim();
    }
}
