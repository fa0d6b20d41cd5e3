using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>A parsed element of CIB XML: its name, attributes and children in document order.</summary>
internal sealed class CibElement(string name, Origin origin)
{
    private static readonly List<CibElement> s_none = [];

    private List<CibElement>? _children;

    /// <summary>The element name, including any namespace prefix.</summary>
    public string Name { get; } = name;

    /// <summary>The source position of the start tag, and the element's ID.</summary>
    public Origin Origin { get; } = origin;

    /// <summary>The attributes, in document order.</summary>
    public KeyValuePair<string, string>[] Attributes { get; init; } = [];

    /// <summary>The child elements, in document order. Do not modify the list, which may be shared; use
    /// <see cref="Add"/>.</summary>
    public List<CibElement> Children => _children ?? s_none;

    /// <summary>The id attribute; empty if there is none.</summary>
    public string Id => this["id"] ?? "";

    /// <summary>Returns the value of an attribute; null if it is missing.</summary>
    public string? this[string attribute]
    {
        get
        {
            foreach (var (name, value) in Attributes)
            {
                if (ReferenceEquals(name, attribute) || (name.Length == attribute.Length && name == attribute))
                {
                    return value;
                }
            }

            return null;
        }
    }

    /// <summary>Appends a child element.</summary>
    public void Add(CibElement child) => (_children ??= []).Add(child);

    /// <summary>Returns the first child with the given name; null if there is none.</summary>
    public CibElement? Child(string name) => Children.Find(child => child.Name == name);

    /// <summary>Returns all children with the given name.</summary>
    public IEnumerable<CibElement> All(string name) => Children.Where(child => child.Name == name);

    /// <summary>Returns all attributes except the given ones.</summary>
    public ValueMap<string> AttributesExcept(params ReadOnlySpan<string> names)
    {
        var others = new List<KeyValuePair<string, string>>();
        foreach (var attribute in Attributes)
        {
            if (!names.Contains(attribute.Key))
            {
                others.Add(attribute);
            }
        }

        return ValueMap<string>.Of(others);
    }

    /// <summary>Returns the element's name and ID, for messages.</summary>
    public override string ToString() => Id.Length > 0 ? $"<{Name} id=\"{Id}\">" : $"<{Name}>";
}
