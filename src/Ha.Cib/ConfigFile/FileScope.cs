using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Gives typed, validating access to one HOCON object of the cluster configuration file. Tracks which fields
/// were read, so that unknown keys can be reported.</summary>
internal sealed class FileScope(HoconObject body, string path, ReadContext context)
{
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);

    public string Path => path;

    public Position Place => body.At;

    public Origin At => OriginOf(body.At);

    public IReadOnlyList<HoconField> Fields => body.Fields;

    public DiagnosticList Diagnostics => context.Diagnostics;

    public ReadContext Context => context;

    public static Origin OriginOf(Position at) => new(at.File, at.Line, at.Column);

    /// <summary>Returns the position of a field's value, or of the object itself if the field is missing.</summary>
    public Position PlaceOf(string name) => body.Get(name)?.At ?? body.At;

    public string Join(string name) => path.Length == 0 ? name : $"{path}.{name}";

    /// <summary>Returns a nested object; null if it is missing or has the wrong type.</summary>
    public FileScope? Object(string name)
    {
        _known.Add(name);
        return body.Get(name) switch
        {
            null or HoconScalar { IsNull: true } => null,
            HoconObject inner => new FileScope(inner, Join(name), context),
            var other => ReportWrongType<FileScope>(other, name, "an object { ... }"),
        };
    }

    /// <summary>Returns the child objects of the named field, such as each resource in the resources section. A child's
    /// key is its ID. Children set to null are skipped.</summary>
    public IEnumerable<(string Id, FileScope Body, Position At)> Objects(string name)
    {
        if (Object(name) is not { } scope)
        {
            yield break;
        }

        foreach (var item in scope.Fields)
        {
            RefuseSecondDefinition(scope, item);
            NameChecks.Check(item.Name, item.At, Diagnostics);
            if (item.Value is HoconObject inner)
            {
                var result = new FileScope(inner, scope.Join(item.Name), context);
                result._known.Add("override");
                yield return (item.Name, result, item.At);
            }
            else if (item.Value is not HoconScalar { IsNull: true })
            {
                Diagnostics.Error(
                    "HA2002", item.At, $"{scope.Join(item.Name)} must be an object {{ ... }}, not {item.Value.Kind}");
            }
        }
    }

    /// <summary>Returns the elements of a list of objects.</summary>
    public IEnumerable<FileScope> ObjectList(string name)
    {
        var value = Raw(name);
        switch (value)
        {
            case null or HoconScalar { IsNull: true }:
                yield break;
            case HoconArray array:
                foreach (var (index, item) in array.Items.Index())
                {
                    if (item is HoconObject inner)
                    {
                        yield return new FileScope(inner, $"{Join(name)}[{index}]", context);
                    }
                    else
                    {
                        ReportWrongType<string>(item, name, "a list of objects [{ ... }]");
                    }
                }

                break;
            default:
                ReportWrongType<string>(value, name, "a list of objects [{ ... }]");
                break;
        }
    }

    /// <summary>Returns a string field; null if it is missing or has the wrong type.</summary>
    public string? Text(string name)
    {
        _known.Add(name);
        return body.Get(name) switch
        {
            null or HoconScalar { IsNull: true } => null,
            HoconScalar scalar => scalar.Text,
            var other => ReportWrongType<string>(other, name, "a string"),
        };
    }

    /// <summary>Returns a required string field. Reports an error and returns an empty string if it is
    /// missing.</summary>
    public string Required(string name, string what)
    {
        if (Text(name) is { Length: > 0 } text)
        {
            return text;
        }

        if (body.Get(name) is null or HoconScalar)
        {
            Diagnostics.Error("HA2003", body.At,
                body.Get(name) is HoconScalar && Text(name) is "" ? $"{path} has an empty '{name}' setting" : $"{path} has no '{name}' setting", what);
        }

        return "";
    }

    /// <summary>Returns a name that must be defined elsewhere in the file, and records it for the later reference
    /// check. Returns null if the field is missing.</summary>
    public string? Name(string name, NameKind kind)
    {
        var text = Text(name);
        if (text is { Length: > 0 })
        {
            context.References.Add(new NameReference(kind, text, PlaceOf(name), Join(name)));
        }

        return text;
    }

    /// <summary>Returns a list of names that must be defined elsewhere in the file, and records them for the later
    /// reference check.</summary>
    public ValueList<string> Names(string name, NameKind kind)
    {
        var texts = Texts(name);
        var items = ((body.Get(name) as HoconArray)?.Items ?? []).OfType<HoconScalar>().ToLookup(item => item.Text);
        foreach (var text in texts)
        {
            var at = items[text].FirstOrDefault()?.At ?? PlaceOf(name);
            context.References.Add(new NameReference(kind, text, at, Join(name)));
        }

        return texts;
    }

    /// <summary>Returns a field that must be one of the given keywords in any case, spelled as that keyword; null
    /// if it is missing or invalid.</summary>
    public string? Keyword(string name, params string[] words)
    {
        var text = Text(name);
        var word = KeywordText.Parse(text, words);
        if (text is null || word is not null)
        {
            return word;
        }

        Diagnostics.Error(
            "HA2011", PlaceOf(name), $"{Join(name)} has the invalid value '{text}'; write one of: {string.Join(", ", words)}",
            Suggestion.For(text, words));
        return null;
    }

    public bool? Boolean(string name) =>
        ValidatedText(name, ValueKind.Boolean) is { } text ? BooleanText.Parse(text) : null;

    public int? Integer(string name) =>
        ValidatedText(name, ValueKind.Integer) is { } text
            ? int.Parse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture) : null;

    public string? ScoreText(string name) => ValidatedText(name, ValueKind.Score);

    public TimeSpan? Duration(string name)
    {
        if (ValidatedText(name, ValueKind.Duration) is not { } text)
        {
            return null;
        }

        _ = HoconUnits.TryDuration(text, null, out var value);
        return value;
    }

    /// <summary>Returns a list of strings. A single string counts as a list of one.</summary>
    public ValueList<string> Texts(string name)
    {
        _known.Add(name);
        switch (body.Get(name))
        {
            case null or HoconScalar { IsNull: true }:
                return [];
            case HoconScalar scalar when IsSeveralWords(scalar):
                return [];
            case HoconScalar scalar:
                return [scalar.Text];
            case HoconArray array:
                var texts = new List<string>();
                foreach (var item in array.Items)
                {
                    if (item is not HoconScalar text)
                    {
                        ReportWrongType<string>(item, name, "a list of names");
                    }
                    else if (!IsSeveralWords(text))
                    {
                        texts.Add(text.Text);
                    }
                }

                return texts.ToValueList();
            case var other:
                ReportWrongType<string>(other, name, "a list [ ... ]");
                return [];
        }
    }

    /// <summary>Returns a field's value without validation; null if it is missing.</summary>
    public HoconValue? Raw(string name)
    {
        _known.Add(name);
        return body.Get(name);
    }

    /// <summary>Reports an error for every field that the schema section does not define. The caller must already have
    /// read all keys of the section.</summary>
    public void RejectUnknownKeys(SchemaSection section)
    {
        string[] names = [.. section.Keys.Select(key => key.Name)];
        _known.Remove("override");
        Must.Hold(_known.SetEquals(names));
        RejectUnknownKeys([.. names, "override"]);
    }

    /// <summary>Reports an error for every field that is not in <paramref name="names"/>.</summary>
    /// <param name="names">The known keys.</param>
    /// <param name="allowsVariables">True to accept keys that start with an underscore, for substitutions.</param>
    public void RejectUnknownKeys(IReadOnlyCollection<string> names, bool allowsVariables = false)
    {
        foreach (var unknown in body.Fields.Where(item => !names.Contains(item.Name, StringComparer.Ordinal)
            && !(allowsVariables && item.Name.StartsWith('_'))))
        {
            // Detect a name that was split at an unquoted dot (a.b = 1): the resulting inner object has the same source
            // position as its key.
            var isDotted = unknown.At == body.At && path.Length > 0;
            var fix = isDotted
                ? $"an unquoted dot starts a nested key, so put a name that contains dots in quotes: \"{path[(path.LastIndexOf('.') + 1)..]}.{DottedName(unknown)}\""
                : Suggestion.For(unknown.Name, names);
            Diagnostics.Error(
                "HA2009", unknown.At, path.Length == 0 ? $"unknown key {unknown.Name}"
                    : $"unknown key {unknown.Name} in {path}", fix,
                length: unknown.Name.Length);
        }
    }

    /// <summary>Reads the attribute sets of one kind, such as params or meta. The default set is the field with that
    /// name. Sets with a rule or a score are in the field with the suffix "-sets".</summary>
    /// <param name="name">The field, such as params or meta.</param>
    /// <param name="id">The ID to give the default set.</param>
    /// <param name="catalog">The allowed attributes; null to allow any name.</param>
    /// <param name="convert">Turns a field's other forms into text; null if there are none.</param>
    public ValueList<AttributeSet> Sets(
        string name, string id, IReadOnlyList<PropertyDefinition>? catalog,
        Func<HoconField, HoconField>? convert = null)
    {
        var sets = new List<AttributeSet>();
        if (Object(name)?.Attributes(id, catalog, convert) is { } plain)
        {
            sets.Add(plain);
        }

        foreach (var (setId, set, _) in Objects($"{name}-sets"))
        {
            var score = set.ScoreText("score");
            sets.Add(new AttributeSet
            {
                Id = setId,
                Rule = RuleReader.Read(set, "rule"),
                Score = score is not null && Score.TryParse(score, out var value) ? value : Score.Zero,
                Values = set.Object("values")?.Attributes(setId, catalog, convert)?.Values ?? [],
                Origin = set.At,
            });
            set.RejectUnknownKeys(SchemaCatalog.AttributeBlock);
        }

        return sets.ToValueList();
    }

    /// <summary>Reads this object as an attribute set and validates each value against its definition. A name that is
    /// not in the catalog is an error; a null catalog allows any name. Returns null if the set is empty.</summary>
    public AttributeSet? Attributes(
        string id, IReadOnlyList<PropertyDefinition>? catalog, Func<HoconField, HoconField>? convert = null)
    {
        var values = new List<NameValue>();
        var seen = new Dictionary<string, HoconField>(StringComparer.Ordinal);
        foreach (var written in body.Fields)
        {
            var item = convert?.Invoke(written) ?? ValueChecks.WithListAsText(written, catalog);
            if (DefinitionOf(item, catalog) is not (true, var definition) || item.Value is not HoconScalar scalar)
            {
                continue;
            }

            var name = definition?.Name ?? item.Name;
            if (definition is null)
            {
                NameChecks.Check(name, item.At, Diagnostics);
            }

            if (seen.TryGetValue(name, out var before))
            {
                Diagnostics.Warning(
                    "HA2101", item.At, $"{before.Name} and {item.Name} in {path} are two names for the same option, and the value of {item.Name} is used",
                        "remove one of the two settings",
                    new RelatedPlace(before.At, $"{before.Name} is set here"));
                values.RemoveAll(value => value.Name == name);
            }

            seen[name] = item;
            if (definition is null || scalar.IsNull
                || ValueChecks.Check(Join(item.Name), definition, scalar, Diagnostics))
            {
                var text = definition is null ? scalar.Text : ValueChecks.Normalize(definition, scalar.Text);
                values.Add(new NameValue(name, scalar.IsNull ? null : text, OriginOf(item.At)));
            }
        }

        return values.Count == 0 ? null : new AttributeSet { Id = id, Values = values.ToValueList(), Origin = At };
    }

    private (bool IsFine, PropertyDefinition? Definition) DefinitionOf(
        HoconField item, IReadOnlyList<PropertyDefinition>? catalog)
    {
        var definition = catalog?.FirstOrDefault(known => known.Name == item.Name || known.Alias == item.Name);
        if (catalog is not null && definition is null
            && !(ReferenceEquals(catalog, PropertyCatalog.Cluster) && PropertyCatalog.IsAgentProperty(item.Name)))
        {
            Diagnostics.Error(
                "HA2009", item.At, $"unknown key {item.Name} in {path}",
                Suggestion.For(item.Name, catalog.SelectMany(known => new[] { known.Name, known.Alias ?? known.Name })),
                length: item.Name.Length);
            return (false, null);
        }

        if (item.Value is HoconScalar)
        {
            return (true, definition);
        }

        Diagnostics.Error(
            "HA2010", item.At, $"{Join(item.Name)} must be a string, not {item.Value.Kind}",
            item.Value is HoconObject { Fields: [var first, ..] }
                ? $"an unquoted dot starts a nested object, so put a name that contains dots in quotes, as in \"{item.Name}.{DottedName(first)}\" = VALUE" : "");
        return (false, null);
    }

    // Rejoins the rest of a name that was split at unquoted dots.
    private static string DottedName(HoconField part) =>
        part.Value is HoconObject { Fields: [var next] } inner && next.At == inner.At
            ? $"{part.Name}.{DottedName(next)}" : part.Name;

    private void RefuseSecondDefinition(FileScope scope, HoconField item)
    {
        if (item.Files.Count > 1 && item.Value is HoconObject own
            && !(own.Get("override") is HoconScalar allowed && BooleanText.Parse(allowed.Text) == true))
        {
            Diagnostics.Error(
                "HA2001", item.At,
                    $"{scope.Join(item.Name)} is defined in several files: {string.Join(", ", item.Files)}",
                "rename one of the definitions, or merge them by adding override = true to the definition in the last file listed");
        }
    }

    private bool IsSeveralWords(HoconScalar scalar)
    {
        if (scalar.IsQuoted || !scalar.Text.Any(char.IsWhiteSpace))
        {
            return false;
        }

        Diagnostics.Error(
            "HA2008", scalar.At, $"'{scalar.Text}' is read as one name that contains a space",
                "separate the names with commas: [a, b]",
            length: scalar.Text.Length);
        return true;
    }

    // Returns the field's text if it is valid for the given kind; otherwise null.
    private string? ValidatedText(string name, ValueKind kind) =>
        Text(name) is { } text && body.Get(name) is HoconScalar scalar
        && ValueChecks.Check(Join(name), new PropertyDefinition(name, kind, "", ""), scalar, Diagnostics)
            ? text
            : null;

    private T? ReportWrongType<T>(HoconValue value, string name, string expected)
        where T : class
    {
        Diagnostics.Error("HA2012", value.At, $"{Join(name)} must be {expected}, not {value.Kind}");
        return null;
    }
}
