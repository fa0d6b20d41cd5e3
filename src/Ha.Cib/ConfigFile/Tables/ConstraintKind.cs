using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Reads, writes and imports one kind of constraint (location, colocation, order or ticket) on behalf of
/// <see cref="ConstraintSection"/>.</summary>
/// <param name="name">The kind's key in the constraints section of the configuration file.</param>
/// <param name="element">The kind's XML element name.</param>
/// <param name="meaning">The kind's description in reference.conf.</param>
internal abstract class ConstraintKind(string name, string element, string meaning)
{
    public string Name => name;

    public string Element => element;

    public PropertyDefinition Definition => new(name, ValueKind.Object, "", $"{meaning}, each listed under its id");

    public abstract SchemaSection Section { get; }

    public abstract bool Has(Constraint constraint);

    /// <summary>Returns the IDs of the resources that the constraint refers to.</summary>
    public abstract IEnumerable<string> NamesIn(Constraint constraint);

    /// <summary>Returns the IDs of the resources in the constraint's resource sets.</summary>
    public abstract IEnumerable<string> SetMembersIn(Constraint constraint);

    public abstract IEnumerable<Rule> RulesIn(Constraint constraint);

    /// <summary>True if the constraint omits a resource key that it needs, such as rsc or with-rsc, and has no resource
    /// sets to replace that key.</summary>
    public abstract bool LacksResources(Constraint constraint);

    public abstract Constraint Read(string id, FileScope body);

    public abstract TreeFields Write(Constraint constraint);

    public abstract Constraint Read(CibScope scope, CibElement written);

    public abstract void Write(CibOutput output, Constraint constraint);

    /// <summary>Converts a constraint read from CIB XML to its configuration file form. Returns null and the reason if
    /// the file cannot express it.</summary>
    public abstract (Constraint? Constraint, string Problem) Import(Constraint constraint, ImportedNames names);
}

/// <summary>A kind of constraint that is defined by a table of keys.</summary>
/// <param name="name">The kind's key in the constraints section of the configuration file.</param>
/// <param name="element">The kind's XML element name.</param>
/// <param name="meaning">The kind's description for the reference.</param>
/// <param name="start">Creates an empty constraint from an ID and a source position.</param>
/// <param name="table">The constraint's keys.</param>
internal sealed class ConstraintKind<T>(
    string name, string element, string meaning, Func<string, Origin, T> start, ElementTable<T> table)
    : ConstraintKind(name, element, meaning)
    where T : Constraint
{
    private readonly (ElementKey<T> Key, TargetForm Form)[] _targets =
        [.. KeysOf<TargetForm>(table).Select(key => (key, (TargetForm)key.Form))];

    private readonly ElementKey<T>[] _sets = [.. KeysOf<SetsForm>(table)];
    private readonly ElementKey<T>[] _rules = [.. KeysOf<RulesForm>(table)];

    /// <summary>Validates a constraint read from a configuration file, and applies the defaults that depend on several
    /// keys.</summary>
    public Func<FileScope, T, T> AfterReading { get; init; } = static (_, one) => one;

    /// <summary>True if a constraint's resource sets take precedence over the resources in keys such as rsc or first.
    /// When an imported constraint has both, the import drops those keys.</summary>
    public bool SetsOverrideNames { get; init; }

    /// <summary>Checks a constraint from CIB XML as a whole, in addition to the checks of its individual values.
    /// Returns the reason why the constraint cannot be imported; empty if it can be.</summary>
    public Func<T, string> ImportError { get; init; } = static _ => "";

    /// <summary>Completes a constraint imported from CIB XML by filling in the defaults that depend on several of its
    /// keys.</summary>
    public Func<T, T> AfterImport { get; init; } = static one => one;

    public override SchemaSection Section => table.Section;

    public override bool Has(Constraint constraint) => constraint is T;

    public override IEnumerable<string> NamesIn(Constraint constraint) =>
        _targets.Select(target => target.Key.ValueIn((T)constraint)).OfType<string>()
            .Concat(SetMembersIn(constraint));

    public override IEnumerable<string> SetMembersIn(Constraint constraint) =>
        _sets.SelectMany(key => (ValueList<ResourceSet>)key.ValueIn((T)constraint)!).SelectMany(set => set.Members);

    public override IEnumerable<Rule> RulesIn(Constraint constraint) =>
        _rules.SelectMany(key => (ValueList<Rule>)key.ValueIn((T)constraint)!);

    public override bool LacksResources(Constraint constraint) =>
        !HasSets((T)constraint) && _targets.Any(target => !IsNamed((T)constraint, target));

    public override Constraint Read(string id, FileScope body)
    {
        var one = table.Read(body, start(id, body.At), id);
        foreach (var target in _targets)
        {
            var name = target.Key.Name;
            if (!IsNamed(one, target) && !HasSets(one))
            {
                body.Diagnostics.Error("HA2003", body.Place, $"{body.Path} has no '{name}' setting", target.Form.Fix);
            }
            else if (IsNamed(one, target) && HasSets(one))
            {
                body.Diagnostics.Error(
                    "HA2045", body.PlaceOf(name), $"{body.Path} has both the key '{name}' and the key 'sets', but only one of them is allowed", "remove one of the two keys");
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
        var one = SetsOverrideNames && HasSets((T)constraint)
            ? _targets.Aggregate((T)constraint, (rest, target) => target.Key.Without(rest))
            : (T)constraint;
        if (NamesIn(one).FirstOrDefault(name => !names.IsResourceOrTag(name)) is { } unknown)
        {
            return (null, $"there is no resource '{unknown}'");
        }

        if (LacksResources(one))
        {
            return (null, "the constraint names no resource");
        }

        if (ImportError(one) is { Length: > 0 } refusal)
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
