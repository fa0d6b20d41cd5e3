using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Declares the keys of one kind of configuration element, such as a location constraint or a rule. The table
/// drives reading and writing the element in HOCON and in Pacemaker's XML, importing it, and describing it in
/// reference.conf.</summary>
/// <param name="path">The element's key path in the configuration file; uppercase parts are placeholders for
/// user-chosen names.</param>
/// <param name="meaning">A one-sentence description for reference.conf.</param>
internal sealed class ElementTable<T>(string path, string meaning)
{
    private readonly List<PropertyDefinition> _definitions = [];
    private readonly List<ElementKey<T>> _keys = [];
    private readonly List<ElementKey<T>> _inXml = [];
    private string[]? _attributes;
    private string[]? _children;

    /// <summary>All keys, in configuration file order.</summary>
    public IReadOnlyList<ElementKey<T>> Keys => _keys;

    /// <summary>The element's schema, for reference.conf and for rejecting unknown keys.</summary>
    public SchemaSection Section => field ??= new SchemaSection(path, meaning, _definitions);

    /// <summary>Adds a key that exists in both HOCON and XML.</summary>
    /// <param name="name">The key's name in both formats.</param>
    /// <param name="form">How the value is read and written.</param>
    /// <param name="meaning">A short description for the reference.</param>
    /// <param name="get">Gets the value from the element.</param>
    /// <param name="set">Returns a copy of the element with the value set.</param>
    /// <param name="value">The default to show in the reference; empty for none.</param>
    /// <param name="before">The key that this key precedes in XML, if the XML order differs from the table's.</param>
    public ElementTable<T> Key<TValue>(
        string name, ValueForm<TValue> form, string meaning, Func<T, TValue> get, Func<T, TValue, T> set,
        string value = "", string before = "")
    {
        _definitions.Add(new PropertyDefinition(name, form.Kind, value, meaning, form.Words));
        return Add(new ElementKey<T, TValue>(name, form, get, set), before);
    }

    /// <summary>Adds a configuration file key to the schema only. The caller reads and writes its value.</summary>
    public ElementTable<T> SchemaOnly(string name, string meaning, ValueKind kind = ValueKind.Text)
    {
        _definitions.Add(new PropertyDefinition(name, kind, "", meaning));
        return this;
    }

    /// <summary>Adds a legacy XML attribute that has no configuration file equivalent.</summary>
    /// <param name="name">The attribute's name.</param>
    /// <param name="form">How the value is read and written.</param>
    /// <param name="refusal">The reason why an element that sets it cannot be imported; empty if it can be.</param>
    /// <param name="get">Gets the value from the element.</param>
    /// <param name="set">Returns a copy of the element with the value set.</param>
    public ElementTable<T> XmlOnly<TValue>(
        string name, ValueForm<TValue> form, string refusal, Func<T, TValue> get, Func<T, TValue, T> set) =>
        Add(new ElementKey<T, TValue>(name, form, get, set) { IsLegacy = true, ImportError = refusal }, "");

    /// <summary>Reads all keys from a HOCON object and reports unknown keys as errors.</summary>
    public T Read(FileScope body, T start, string owner = "")
    {
        var element = _keys.Where(key => !key.IsLegacy).Aggregate(start, (one, key) => key.Read(body, one, owner));
        body.RejectUnknownKeys(Section);
        return element;
    }

    /// <summary>Adds the element's keys to a HOCON object.</summary>
    public TreeFields Write(TreeFields fields, T element, string owner = "")
    {
        foreach (var key in _keys.Where(key => !key.IsLegacy))
        {
            key.Write(fields, element, owner);
        }

        return fields;
    }

    /// <summary>Reads the attributes and children of an XML element and warns about unknown ones.</summary>
    /// <param name="scope">Receives the warnings.</param>
    /// <param name="written">The XML element.</param>
    /// <param name="start">Creates the element with the properties that the table does not cover.</param>
    public T Read(CibScope scope, CibElement written, Func<T> start)
    {
        _attributes ??= [.. _inXml.Where(key => key.Form.Child.Length == 0).Select(key => key.Name)];
        _children ??= [.. _inXml.Select(key => key.Form.Child).Where(child => child.Length > 0)];
        scope.Expect(written, _attributes);
        if (_children.Length > 0)
        {
            scope.ExpectChildren(written, _children);
        }

        var element = start();
        foreach (var key in _keys)
        {
            element = key.Read(scope, written, element);
        }

        return element;
    }

    /// <summary>Writes the attributes, then the children, into the currently open XML element.</summary>
    public void Write(CibOutput output, T element, string owner)
    {
        foreach (var key in _inXml)
        {
            key.Write(output, element, owner);
        }
    }

    /// <summary>Converts an element read from XML to its configuration file form, removing the values that the file
    /// cannot express.</summary>
    /// <returns>The converted element, and the reason why the first value was rejected (empty if none was).</returns>
    public (T Element, string Problem) Import(T element, string owner, ImportedNames names)
    {
        var problem = _keys.FirstOrDefault(key => key.ImportError.Length > 0 && key.IsSet(element))?.ImportError ?? "";
        foreach (var key in _keys.Where(key => !key.IsLegacy && key.IsSet(element)))
        {
            (element, var found) = key.Import(element, owner, names);
            problem = problem.Length > 0 ? problem : found;
        }

        return (element, problem);
    }

    private ElementTable<T> Add(ElementKey<T> key, string before)
    {
        // In XML, attributes must be written before child elements.
        var place = _inXml.FindIndex(other => before.Length > 0
            ? other.Name == before
            : key.Form.Child.Length == 0 && other.Form.Child.Length > 0);
        _inXml.Insert(place < 0 ? _inXml.Count : place, key);
        _keys.Add(key);
        return this;
    }
}
