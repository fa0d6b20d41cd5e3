namespace Ha.Hocon;

/// <summary>Resolves HOCON includes relative to the including file. Rejects include cycles and paths outside the
/// configuration directory.</summary>
/// <param name="files">The source of included files.</param>
/// <param name="chain">The stack of files being parsed, outermost first.</param>
/// <param name="scopes">The key paths that substitutions in this file may be relative to, innermost first.</param>
internal sealed class HoconIncludes(
    IHoconFiles files, IReadOnlyList<string> chain, IReadOnlyList<IReadOnlyList<string>> scopes)
{
    /// <summary>The maximum nesting depth of includes.</summary>
    public const int MaxDepth = 16;

    /// <summary>The maximum total number of included files in a document. The depth limit alone would allow exponential
    /// growth.</summary>
    public const int MaxFiles = 1000;

    private readonly Tally _tally = new();

    private HoconIncludes(HoconIncludes outer, IReadOnlyList<string> chain, IReadOnlyList<IReadOnlyList<string>> scopes)
        : this(outer.Files, chain, scopes) => _tally = outer._tally;

    /// <summary>The key paths of the objects into which this file and its including files were included, innermost
    /// first. Substitutions in the file are looked up relative to each of them.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Scopes => scopes;

    /// <summary>Returns the include context for another top-level file of the same document.</summary>
    public HoconIncludes ForTopLevelFile(string file) => new(this, [file], [[]]);

    private IHoconFiles Files => files;

    /// <summary>Parses an included file and returns its entries.</summary>
    public IReadOnlyList<HoconNode.Entry> Read(
        string fromFile, string name, Position at, bool isRequired, IReadOnlyList<string> path,
            DiagnosticList diagnostics)
    {
        if (name.Length == 0 || Path.IsPathRooted(name) || name.Contains('\0', StringComparison.Ordinal)
            || name.Split('/').Contains("..") || name.Contains("://", StringComparison.Ordinal))
        {
            diagnostics.Error(
                "HA1201", at, $"cannot include '{name}', because it is not a relative path inside the configuration directory",
                "copy the file into the configuration directory and include it by a relative path");
            return [];
        }

        var directory = Path.GetDirectoryName(fromFile) ?? "";
        var isFound = false;
        var entries = new List<HoconNode.Entry>();
        string[] candidates = HasKnownEnd(name) ? [name] : [name + ".json", name + ".conf", name];
        foreach (var candidate in candidates)
        {
            var full =
                Path.Combine(directory, string.Join('/', candidate.Split('/').Where(part => part is not ("." or ""))));
            if (_tally.HasTimedOut)
            {
                // A timeout was already reported. Skip further includes, because each could hang just as long.
                return [];
            }

            var read = files.Read(full, out var timedOutPath);
            if (timedOutPath.Length > 0)
            {
                _tally.HasTimedOut = true;
                diagnostics.Error(
                    "HA1205", at, $"the included file '{name}' cannot be read because {timedOutPath} {StatWithTimeout.NoAnswer}",
                    "keep included files on a local disk");
                return [];
            }

            if (read is not { } bytes)
            {
                continue;
            }

            isFound = true;
            if (Refusal(full) is { Length: > 0 } refusal)
            {
                diagnostics.Error("HA1202", at, refusal);
                return [];
            }

            entries.AddRange(ReadOne(full, bytes, at, path, diagnostics));
        }

        if (!isFound)
        {
            Missing(name, at, isRequired, diagnostics);
        }

        return entries;
    }

    private static bool HasKnownEnd(string name) =>
        name.EndsWith(".conf", StringComparison.Ordinal) || name.EndsWith(".json", StringComparison.Ordinal);

    private string Refusal(string full) =>
        chain.Contains(full, StringComparer.Ordinal)
            ? $"this file includes itself: {string.Join(" -> ", chain)} -> {full}"
        : chain.Count > MaxDepth ? $"includes are nested more than {MaxDepth} levels deep, which exceeds the limit"
        : ++_tally.Files > MaxFiles ? $"more than {MaxFiles} files are included, which exceeds the limit; merge some of them"
        : "";

    private IReadOnlyList<HoconNode.Entry> ReadOne(
        string full, byte[] bytes, Position at, IReadOnlyList<string> path, DiagnosticList diagnostics)
    {
        if (HoconDocument.Decode(full, bytes, diagnostics) is not { } text)
        {
            return [];
        }

        var inner = path.Count == 0 ? scopes : [[.. scopes[0], .. path], .. scopes];
        var node = new HoconParser(
            new HoconText(full, text), new HoconIncludes(this, [.. chain, full], inner), diagnostics).Parse();
        if (node is HoconNode.Object body)
        {
            return body.Entries;
        }

        diagnostics.Error(
            "HA1203", node.At, $"'{full}' contains a list, but only an object can be included (settings written as key = value)",
            related: new RelatedPlace(at, "included here"));
        return [];
    }

    private static void Missing(string name, Position at, bool isRequired, DiagnosticList diagnostics)
    {
        if (isRequired)
        {
            diagnostics.Error(
                "HA1204", at,
                    $"the included file '{name}' cannot be read; check that it exists inside the configuration directory and is a readable regular file of at most {HoconDocument.MaxBytes} bytes");
        }
        else if (name.Contains('*', StringComparison.Ordinal) || name.Contains('?', StringComparison.Ordinal))
        {
            diagnostics.Warning(
                "HA1106", at, $"'{name}' is skipped because include does not support wildcards",
                "include each file by name, or remove this include if the files are in conf.d, which is read automatically");
        }
        else
        {
            diagnostics.Warning(
                "HA1104", at, $"the included file '{name}' does not exist and is skipped",
                    $"correct the name or remove the include; if a missing file should be an error, write include required(\"{name}\")");
        }
    }

    /// <summary>The state shared by all includes of one document.</summary>
    private sealed class Tally
    {
        public int Files { get; set; }

        public bool HasTimedOut { get; set; }
    }
}
