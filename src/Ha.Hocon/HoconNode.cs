namespace Ha.Hocon;

/// <summary>A node of the HOCON syntax tree, before objects are merged and substitutions are resolved.</summary>
internal closed record HoconNode(Position At)
{
    /// <summary>A quoted or unquoted string.</summary>
    public sealed record Scalar(Position At, string Text, bool IsQuoted) : HoconNode(At);

    public sealed record List(Position At, IReadOnlyList<HoconNode> Items) : HoconNode(At);

    public sealed record Object(Position At, IReadOnlyList<Entry> Entries) : HoconNode(At)
    {
        private Dictionary<string, List<Entry>>? _byName;

        /// <summary>The keys, in order of first appearance.</summary>
        public IEnumerable<string> Names => ByName.Keys;

        private Dictionary<string, List<Entry>> ByName => _byName ??= Sort();

        /// <summary>Returns all entries with the given key, in source order.</summary>
        public IReadOnlyList<Entry> EntriesNamed(string name) =>
            ByName.TryGetValue(name, out var entries) ? entries : [];

        private Dictionary<string, List<Entry>> Sort()
        {
            var byName = new Dictionary<string, List<Entry>>(StringComparer.Ordinal);
            foreach (var entry in Entries)
            {
                if (!byName.TryGetValue(entry.Name, out var same))
                {
                    byName[entry.Name] = same = [];
                }

                same.Add(entry);
            }

            return byName;
        }
    }

    /// <summary>A substitution, ${path} or ${?path}.</summary>
    /// <param name="At">The source position.</param>
    /// <param name="Path">The key path that it refers to.</param>
    /// <param name="IsOptional">True if a missing value is not an error.</param>
    /// <param name="Scopes">The key paths at which the containing file was included, innermost first and ending with
    /// the root. The path may be relative to any of them.</param>
    public sealed record Substitution(
        Position At, IReadOnlyList<string> Path, bool IsOptional, IReadOnlyList<IReadOnlyList<string>> Scopes)
            : HoconNode(At)
    {
        /// <summary>The substitution in source syntax, for messages.</summary>
        public string Text => $"${{{(IsOptional ? "?" : "")}{string.Join('.', Path)}}}";
    }

    /// <summary>A placeholder for the key's previous value. The parser turns a += into a concatenation that starts with
    /// this node.</summary>
    public sealed record PreviousValue(Position At) : HoconNode(At);

    /// <summary>A HOCON value concatenation: several values on one line, with the whitespace between them.</summary>
    public sealed record Concatenation(Position At, IReadOnlyList<HoconNode> Parts) : HoconNode(At);

    /// <summary>The whitespace between two values of a concatenation.</summary>
    public sealed record Blank(Position At, string Text) : HoconNode(At);

    /// <summary>One key and value of an object. A dotted key is represented as nested objects.</summary>
    public sealed record Entry(Position At, string Name, HoconNode Value);
}
