namespace Ha.Hocon;

/// <summary>Parses HOCON include statements: include "name", include file("name") and include required(...).</summary>
internal static class IncludeStatement
{
    private const string Word = "include";

    /// <summary>True if the cursor is at the keyword "include" as a separate word.</summary>
    public static bool IsHere(HoconText text) =>
        text.StartsWith(Word) && (
            HoconText.IsBlank(text.Ahead(Word.Length)) || text.Ahead(Word.Length) is '"' or '\n' or '=' or ':' or '{');

    /// <summary>Parses the statement and adds the entries of the included files. Returns false if the statement itself
    /// has a syntax error.</summary>
    public static bool Parse(
        HoconText text, HoconIncludes includes, IReadOnlyList<string> path, List<HoconNode.Entry> entries,
        DiagnosticList diagnostics)
    {
        var at = text.At;
        text.Skip(Word.Length);
        text.SkipBlanks(overLines: true);
        if (text.Here is '=' or ':' or '{')
        {
            diagnostics.Error(
                "HA1008", at, $"the word include starts an include statement, so '{text.Here}' cannot follow it",
                "to include a file, write only its name after the word, as in include \"name.conf\"; for a key named include, put the key in quotes", length: 7);
            return false;
        }

        var isRequired = TakeCall(text, "required");
        var kind = TakeCall(text, "file") ? "file"
            : TakeCall(text, "url") ? "url"
            : TakeCall(text, "classpath") ? "classpath"
            : "";
        var nameAt = text.At;
        if (text.Here != '"')
        {
            diagnostics.Error(
                "HA1009", nameAt, "an include statement needs the name of one file in quotes", "write include \"name.conf\"");
            return false;
        }

        if (HoconStrings.Quoted(text, diagnostics) is not { } name
            || !TakeClosing(text, (isRequired ? 1 : 0) + (kind.Length > 0 ? 1 : 0), diagnostics))
        {
            return false;
        }

        if (kind is "url" or "classpath")
        {
            diagnostics.Error(
                "HA1011", nameAt, $"include {kind}() is not allowed, because only files in the configuration directory can be included",
                "copy the file into the configuration directory and include it by name");
            return true;
        }

        entries.AddRange(includes.Read(text.File, name, nameAt, isRequired, path, diagnostics));
        return true;
    }

    private static bool TakeCall(HoconText text, string name)
    {
        if (!text.StartsWith(name))
        {
            return false;
        }

        var mark = text.Save();
        text.Skip(name.Length);
        text.SkipBlanks(overLines: true);
        if (text.Here != '(')
        {
            text.GoBack(mark);
            return false;
        }

        text.Take();
        text.SkipBlanks(overLines: true);
        return true;
    }

    private static bool TakeClosing(HoconText text, int count, DiagnosticList diagnostics)
    {
        for (; count > 0; count--)
        {
            text.SkipBlanks(overLines: true);
            if (text.Here != ')')
            {
                diagnostics.Error("HA1010", text.At, "a ) is missing after the file name in this include statement", "add )");
                return false;
            }

            text.Take();
        }

        return true;
    }
}
