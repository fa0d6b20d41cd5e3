using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>The keys of a kind of element, each said once: from this table it is read and written as a part of a
/// cluster file and of Pacemaker's XML, described in reference.conf, and imported.</summary>
/// <param name="path">Where it stands in a cluster file; words in capitals are names to choose.</param>
/// <param name="meaning">In a sentence.</param>
internal sealed class ElementTable<T>(string path, string meaning)
{
    private readonly List<PropertyDefinition> _definitions = [];
    private readonly List<ElementKey<T>> _keys = [];
    private readonly List<ElementKey<T>> _inXml = [];
    private string[]? _attributes;
    private string[]? _children;

    /// <summary>All keys, in the order of a cluster file.</summary>
    public IReadOnlyList<ElementKey<T>> Keys => _keys;

    /// <summary>What the reference says.</summary>
    public SchemaSection Section => field ??= new SchemaSection(path, meaning, _definitions);

    /// <summary>A key that both forms have.</summary>
    /// <param name="name">Its name, the same in both.</param>
    /// <param name="form">Its kind of value.</param>
    /// <param name="meaning">In a few words.</param>
    /// <param name="get">Takes it out of the element.</param>
    /// <param name="set">The element with it.</param>
    /// <param name="value">What holds where it is not said; empty for nothing.</param>
    /// <param name="before">The key before which it stands in XML, where the order is another one there.</param>
    public ElementTable<T> Key<TValue>(
        string name, ValueForm<TValue> form, string meaning, Func<T, TValue> get, Func<T, TValue, T> set,
        string value = "", string before = "")
    {
        _definitions.Add(new PropertyDefinition(name, form.Kind, value, meaning, form.Words));
        return Add(new ElementKey<T, TValue>(name, form, get, set), before);
    }

    /// <summary>A key of cluster files that whoever reads and writes the element looks after himself.</summary>
    public ElementTable<T> Also(string name, string meaning, ValueKind kind = ValueKind.Text)
    {
        _definitions.Add(new PropertyDefinition(name, kind, "", meaning));
        return this;
    }

    /// <summary>An attribute of old configurations, which no cluster file has.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="form">Its kind of value.</param>
    /// <param name="refusal">Why an element with it cannot be imported; empty where it can.</param>
    /// <param name="get">Takes it out of the element.</param>
    /// <param name="set">The element with it.</param>
    public ElementTable<T> Old<TValue>(
        string name, ValueForm<TValue> form, string refusal, Func<T, TValue> get, Func<T, TValue, T> set) =>
        Add(new ElementKey<T, TValue>(name, form, get, set) { IsOld = true, Refusal = refusal }, "");

    /// <summary>Reads all keys of an object, and names those that it should not have.</summary>
    public T Read(FileScope body, T start, string owner = "")
    {
        var element = _keys.Where(key => !key.IsOld).Aggregate(start, (one, key) => key.Read(body, one, owner));
        body.RejectOthers(Section);
        return element;
    }

    /// <summary>Adds the keys to an object of a cluster file.</summary>
    public TreeFields Write(TreeFields fields, T element, string owner = "")
    {
        foreach (var key in _keys.Where(key => !key.IsOld))
        {
            key.Write(fields, element, owner);
        }

        return fields;
    }

    /// <summary>Reads attributes and children, and names those that it should not have.</summary>
    /// <param name="scope">Takes them.</param>
    /// <param name="written">The element in XML.</param>
    /// <param name="start">The element with what is not in the table.</param>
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

    /// <summary>Writes attributes, then children, into an element that is open.</summary>
    public void Write(CibOutput output, T element, string owner)
    {
        foreach (var key in _inXml)
        {
            key.Write(output, element, owner);
        }
    }

    /// <summary>An element that was read from XML as a cluster file says it.</summary>
    /// <returns>With a sentence about the first value that cannot be said; such values are gone.</returns>
    public (T Element, string Problem) Import(T element, string owner, ImportedNames names)
    {
        var problem = _keys.FirstOrDefault(key => key.Refusal.Length > 0 && key.IsSet(element))?.Refusal ?? "";
        foreach (var key in _keys.Where(key => !key.IsOld && key.IsSet(element)))
        {
            (element, var found) = key.Import(element, owner, names);
            problem = problem.Length > 0 ? problem : found;
        }

        return (element, problem);
    }

    private ElementTable<T> Add(ElementKey<T> key, string before)
    {
        // XML has attributes before children.
        var place = _inXml.FindIndex(other => before.Length > 0
            ? other.Name == before
            : key.Form.Child.Length == 0 && other.Form.Child.Length > 0);
        _inXml.Insert(place < 0 ? _inXml.Count : place, key);
        _keys.Add(key);
        return this;
    }
}
