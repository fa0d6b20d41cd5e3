using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Layout;

namespace Ha.InformationBase.Xml;

/// <summary>The state shared by the CIB XML readers: the diagnostics, the index for id-ref lookups, and typed attribute
/// parsing.</summary>
internal sealed class CibScope(DiagnosticList diagnostics)
{
    // An id-ref may point to another id-ref. A longer chain than this is treated as a cycle.
    private const int MaxReferenceHops = 8;

    private readonly Dictionary<string, CibElement> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<(string, string?, string), AgentName> _agents = [];

    public DiagnosticList Diagnostics { get; } = diagnostics;

    /// <summary>Indexes an element and its descendants by ID for id-ref lookups, and reports empty and duplicate
    /// IDs.</summary>
    public void Index(CibElement element)
    {
        if (element["id"] is { } id && !LayoutMatching.IsReference(element.Name))
        {
            if (id.Length == 0)
            {
                Error("HA4012", element, "its id is empty", "give the element a unique id");
            }
            else if (!_byId.TryAdd(id, element))
            {
                ReportDuplicateId(element, _byId[id]);
            }
        }

        foreach (var child in element.Children)
        {
            Index(child);
        }
    }

    /// <summary>Returns a cached agent name, so that all history entries with the same agent share one
    /// instance.</summary>
    public AgentName Agent(string kind, string? provider, string type)
    {
        if (!_agents.TryGetValue((kind, provider, type), out var agent))
        {
            _agents.Add((kind, provider, type), agent = new AgentName(kind, provider, type));
        }

        return agent;
    }

    /// <summary>Follows id-ref links and returns the target, or the element itself if it has no id-ref. Returns null,
    /// with a diagnostic, for a broken or cyclic reference.</summary>
    public CibElement? Resolve(CibElement element)
    {
        var target = element;
        for (var hop = 0; target["id-ref"] is { } reference; hop++)
        {
            if (hop == MaxReferenceHops)
            {
                Error("HA4010", element, $"its id-ref '{reference}' is part of a chain of references that loops or is too long", "refer directly to an element that has an id");
                return null;
            }

            if (!_byId.TryGetValue(reference, out var next) || next.Name != target.Name)
            {
                Warning("HA4011", element, $"no <{target.Name}> has the id '{reference}', so this reference is ignored");
                return null;
            }

            target = next;
        }

        return target;
    }

    /// <summary>Adds an error about an element.</summary>
    public void Error(string code, CibElement element, string message, string fix = "") =>
        Diagnostics.Error(code, PlaceOf(element), $"{element}: {message}", fix);

    /// <summary>Adds a warning about an element.</summary>
    public void Warning(string code, CibElement element, string message, string fix = "") =>
        Diagnostics.Warning(code, PlaceOf(element), $"{element}: {message}", fix);

    /// <summary>Returns a required attribute. Adds an error and returns an empty string if it is missing.</summary>
    public string Required(CibElement element, string attribute)
    {
        if (element[attribute] is { Length: > 0 } value)
        {
            return value;
        }

        Error("HA4013", element, $"the element is missing the required attribute '{attribute}'", $"write {attribute}=\"...\"");
        return "";
    }

    /// <summary>Warns about every attribute that is not in <paramref name="known"/>. The attributes id, id-ref and
    /// description are always allowed.</summary>
    public void Expect(CibElement element, params ReadOnlySpan<string> known)
    {
        foreach (var (name, _) in element.Attributes)
        {
            if (!known.Contains(name) && name is not ("id" or "id-ref" or "description"))
            {
                Warning("HA4014", element, $"the unknown attribute '{name}' is ignored");
            }
        }
    }

    /// <summary>Warns about every child element that is not in <paramref name="known"/>.</summary>
    public void ExpectChildren(CibElement element, params ReadOnlySpan<string> known)
    {
        foreach (var child in element.Children)
        {
            if (!known.Contains(child.Name))
            {
                Warning("HA4015", child, $"this element is not valid inside <{element.Name}> and is ignored");
            }
        }
    }

    /// <summary>Reads a boolean attribute. Returns null if it is missing or invalid, with a warning if
    /// invalid.</summary>
    public bool? Boolean(CibElement element, string attribute)
    {
        var text = element[attribute];
        var value = text is null ? null : BooleanText.Parse(text);
        if (text is not null && value is null)
        {
            Warning("HA4016", element, $"its attribute {attribute} is '{text}', which is not true or false, so the default is used");
        }

        return value;
    }

    /// <summary>Reads a score attribute. Returns zero if it is missing or invalid, with a warning if invalid.</summary>
    public Score ScoreOf(CibElement element, string attribute)
    {
        var text = element[attribute];
        if (text is null || Score.TryParse(text.Trim(), out var score))
        {
            return text is null ? Score.Zero : ParsedScore(text);
        }

        Warning("HA4017", element, $"its {attribute} '{text}' is not a score and is treated as 0",
            "write a whole number, INFINITY or -INFINITY");
        return Score.Zero;
    }

    /// <summary>Returns a score attribute as written, with a warning if it is invalid.</summary>
    public string? ScoreText(CibElement element, string attribute)
    {
        _ = ScoreOf(element, attribute);
        return element[attribute];
    }

    /// <summary>Reads an integer attribute. Returns null if it is missing or invalid, with a warning if
    /// invalid.</summary>
    public long? Number(CibElement element, string attribute)
    {
        var text = element[attribute];
        if (text is null)
        {
            return null;
        }

        var invariant = CultureInfo.InvariantCulture;
        if (long.TryParse(text.AsSpan().Trim(), NumberStyles.AllowLeadingSign, invariant, out var number))
        {
            return number;
        }

        Warning("HA4018", element, $"its {attribute} '{text}' is not a whole number, so the attribute is treated as unset",
            "write a whole number");
        return null;
    }

    /// <summary>Reads a duration attribute. Returns zero if it is missing or invalid, with a warning if
    /// invalid.</summary>
    public TimeSpan Interval(CibElement element, string attribute)
    {
        var text = element[attribute];
        if (text is not null && !IntervalText.TryParse(text, out _))
        {
            Warning("HA4019", element, $"its {attribute} '{text}' is not a duration and is treated as 0",
                "write a number with a unit, such as 10s");
        }

        return text is not null && IntervalText.TryParse(text, out var length) ? length : TimeSpan.Zero;
    }

    private static Score ParsedScore(string text) => Score.TryParse(text.Trim(), out var score) ? score : Score.Zero;

    private static Position PlaceOf(CibElement element) =>
        new(element.Origin.File, element.Origin.Line, element.Origin.Column);

    private void ReportDuplicateId(CibElement element, CibElement first)
    {
        var related = new RelatedPlace(PlaceOf(first), "first used here");
        var isResource = ResourceXml.IsResource(element.Name) && ResourceXml.IsResource(first.Name);
        if (isResource || element.Name == first.Name && element.Name.StartsWith("rsc_", StringComparison.Ordinal))
        {
            Diagnostics.Error("HA4020", PlaceOf(element), $"{element}: an earlier <{first.Name}> has this id",
                "give the element a unique id", related);
        }
        else
        {
            Diagnostics.Warning(
                "HA4021", PlaceOf(element), $"{element}: an earlier <{first.Name}> element has the same id, so an id-ref with this id refers to the earlier element",
                "give the element a unique id", related);
        }
    }
}
