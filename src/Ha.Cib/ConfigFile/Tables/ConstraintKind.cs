using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>A kind of constraint: what <see cref="ConstraintSection"/> needs to know of it.</summary>
/// <param name="name">Where it stands in the section of a cluster file.</param>
/// <param name="element">Its element in XML.</param>
/// <param name="meaning">What such constraints say together.</param>
internal abstract class ConstraintKind(string name, string element, string meaning)
{
    public string Name => name;

    public string Element => element;

    public PropertyDefinition Definition => new(name, ValueKind.Object, "", $"{meaning}, by id");

    public abstract SchemaSection Section { get; }

    public abstract bool Has(Constraint constraint);

    /// <summary>Names of resources in it.</summary>
    public abstract IEnumerable<string> NamesIn(Constraint constraint);

    /// <summary>Its rules.</summary>
    public abstract IEnumerable<Rule> RulesIn(Constraint constraint);

    /// <summary>True where it lacks a resource, and has no sets.</summary>
    public abstract bool IsAboutNothing(Constraint constraint);

    public abstract Constraint Read(string id, FileScope body);

    public abstract TreeFields Write(Constraint constraint);

    public abstract Constraint Read(CibScope scope, CibElement written);

    public abstract void Write(CibOutput output, Constraint constraint);

    /// <summary>A constraint that was read from XML as a cluster file says it; null, with a sentence, where it cannot.
    /// </summary>
    public abstract (Constraint? Constraint, string Problem) Import(Constraint constraint, ImportedNames names);
}

/// <summary>The same, by its table.</summary>
/// <param name="name">Where it stands in the section of a cluster file.</param>
/// <param name="element">Its element in XML.</param>
/// <param name="meaning">What such constraints say together.</param>
/// <param name="start">One with its id alone.</param>
/// <param name="table">Its keys.</param>
internal sealed class ConstraintKind<T>(
    string name, string element, string meaning, Func<string, Origin, T> start, ElementTable<T> table)
    : ConstraintKind(name, element, meaning)
    where T : Constraint
{
    private readonly (ElementKey<T> Key, TargetForm Form)[] _targets =
        [.. KeysOf<TargetForm>(table).Select(key => (key, (TargetForm)key.Form))];

    private readonly ElementKey<T>[] _sets = [.. KeysOf<SetsForm>(table)];
    private readonly ElementKey<T>[] _rules = [.. KeysOf<RulesForm>(table)];

    /// <summary>Looks at one that was read from a cluster file, and gives it the defaults that depend on more than one
    /// key.</summary>
    public Func<FileScope, T, T> AfterReading { get; init; } = static (_, one) => one;

    /// <summary>True where resources that are named beside sets have no effect: an import leaves them out.</summary>
    public bool AreSetsAlone { get; init; }

    /// <summary>Why one of a CIB cannot be imported, whatever its values are; empty where it can.</summary>
    public Func<T, string> Refusal { get; init; } = static _ => "";

    /// <summary>Gives one that was imported the defaults that depend on more than one key.</summary>
    public Func<T, T> AfterImport { get; init; } = static one => one;

    public override SchemaSection Section => table.Section;

    public override bool Has(Constraint constraint) => constraint is T;

    public override IEnumerable<string> NamesIn(Constraint constraint) =>
        _targets.Select(target => target.Key.ValueIn((T)constraint)).OfType<string>()
            .Concat(_sets.SelectMany(key => (ValueList<ResourceSet>)key.ValueIn((T)constraint)!)
                .SelectMany(set => set.Members));

    public override IEnumerable<Rule> RulesIn(Constraint constraint) =>
        _rules.SelectMany(key => (ValueList<Rule>)key.ValueIn((T)constraint)!);

    public override bool IsAboutNothing(Constraint constraint) =>
        !HasSets((T)constraint) && _targets.Any(target => !IsNamed((T)constraint, target));

    public override Constraint Read(string id, FileScope body)
    {
        var one = table.Read(body, start(id, body.At), id);
        foreach (var target in _targets)
        {
            var name = target.Key.Name;
            if (!IsNamed(one, target) && !HasSets(one))
            {
                body.Diagnostics.Error("HA2003", body.Place, $"{body.Path} has no {name}", target.Form.Fix);
            }
            else if (IsNamed(one, target) && HasSets(one))
            {
                body.Diagnostics.Error(
                    "HA2045", body.PlaceOf(name), $"{body.Path} has both {name} and sets", "write one of them");
            }
        }

        return AfterReading(body, one);
    }

    public override TreeFields Write(Constraint constraint) =>
        table.Write(new TreeFields(), (T)constraint, constraint.Id);

    public override Constraint Read(CibScope scope, CibElement written) =>
        table.Read(scope, written, () => start(scope.Required(written, "id"), written.Origin));

    public override void Write(CibOutput output, Constraint constraint)
    {
        output.Open(Element, constraint.Id);
        table.Write(output, (T)constraint, constraint.Id);
        output.Close();
    }

    public override (Constraint? Constraint, string Problem) Import(Constraint constraint, ImportedNames names)
    {
        var one = AreSetsAlone && HasSets((T)constraint)
            ? _targets.Aggregate((T)constraint, (rest, target) => target.Key.Without(rest))
            : (T)constraint;
        if (NamesIn(one).FirstOrDefault(name => !names.IsResourceOrTag(name)) is { } unknown)
        {
            return (null, $"there is no resource '{unknown}'");
        }

        if (IsAboutNothing(one))
        {
            return (null, "it names no resource");
        }

        if (Refusal(one) is { Length: > 0 } refusal)
        {
            return (null, refusal);
        }

        (one, var problem) = table.Import(one, one.Id, names);
        return problem.Length == 0 ? (AfterImport(one), "") : (null, problem);
    }

    private bool IsNamed(T one, (ElementKey<T> Key, TargetForm Form) target) => target.Key.IsSet(one)
        || (target.Form.Instead.Length > 0 && table.Keys.Any(key => key.Name == target.Form.Instead && key.IsSet(one)));

    private bool HasSets(T one) => _sets.Any(key => key.IsSet(one));

    private static IEnumerable<ElementKey<T>> KeysOf<TForm>(ElementTable<T> table) =>
        table.Keys.Where(key => key.Form is TForm);
}
