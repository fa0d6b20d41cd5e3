using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>One key of a constraint, rule or other configuration element in an <see cref="ElementTable{T}"/>. It reads
/// and writes the matching property of the element, both in HOCON and in CIB XML.</summary>
internal abstract class ElementKey<T>(string name, ValueForm form)
{
    public string Name => name;

    public ValueForm Form => form;

    /// <summary>True for a legacy XML attribute that has no configuration file equivalent.</summary>
    public bool IsLegacy { get; init; }

    /// <summary>The reason why an element from CIB XML cannot be imported if it sets this key; empty if the key does
    /// not prevent an import.</summary>
    public string ImportError { get; init; } = "";

    public abstract bool IsSet(T element);

    public abstract object? ValueIn(T element);

    public abstract T Without(T element);

    public abstract T Read(FileScope body, T element, string owner);

    public abstract void Write(TreeFields fields, T element, string owner);

    public abstract T Read(CibScope scope, CibElement written, T element);

    public abstract void Write(CibOutput output, T element, string owner);

    public abstract (T Element, string Problem) Import(T element, string owner, ImportedNames names);
}

/// <summary>An <see cref="ElementKey{T}"/> with a typed value, accessed through a getter and a setter
/// delegate.</summary>
internal sealed class ElementKey<T, TValue>(
    string name, ValueForm<TValue> form, Func<T, TValue> get, Func<T, TValue, T> set) : ElementKey<T>(name, form)
{
    public override bool IsSet(T element) => form.IsSet(get(element));

    public override object? ValueIn(T element) => get(element);

    public override T Without(T element) => set(element, default!);

    public override T Read(FileScope body, T element, string owner) => With(element, form.Read(body, Name, owner));

    public override void Write(TreeFields fields, T element, string owner) =>
        form.Write(fields, Name, get(element), owner);

    public override T Read(CibScope scope, CibElement written, T element) =>
        With(element, form.Read(scope, written, Name));

    public override void Write(CibOutput output, T element, string owner) =>
        form.Write(output, Name, get(element), owner);

    public override (T Element, string Problem) Import(T element, string owner, ImportedNames names)
    {
        var (value, problem) = form.Import(get(element), owner, names);
        return (set(element, value), problem);
    }

    // The setter copies the whole record, so it is not called for a value that is unset.
    private T With(T element, TValue value) => form.IsSet(value) ? set(element, value) : element;
}
