using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>The constraints of a configuration in both of its forms, whatever kinds of them there are.</summary>
/// <param name="kinds">The kinds, in the order of a cluster file.</param>
internal sealed class ConstraintSection(IReadOnlyList<ConstraintKind> kinds)
{
    private static readonly ConstraintSection s_known = new(ConstraintTables.All);
    private static readonly AsyncLocal<ConstraintSection?> s_trial = new();

    /// <summary>With the kinds that there are.</summary>
    public static ConstraintSection Known => s_trial.Value ?? s_known;

    /// <summary>What the reference says, kind by kind.</summary>
    public IEnumerable<SchemaSection> Sections => kinds.Select(kind => kind.Section).Prepend(Whole);

    private SchemaSection Whole { get; } = new(
        "constraints", "Where, together with what, and in which order", [.. kinds.Select(kind => kind.Definition)]);

    /// <summary>Adds a kind for all that its caller calls from now on: how a test has one of its own.</summary>
    public static void Try(ConstraintKind trial) =>
        s_trial.Value = new ConstraintSection([.. ConstraintTables.All, trial]);

    /// <summary>Reads the section of a cluster file.</summary>
    public IEnumerable<Constraint> Read(FileScope file)
    {
        if (file.Object("constraints") is not { } section)
        {
            return [];
        }

        Constraint[] all =
            [.. kinds.SelectMany(kind => section.Objects(kind.Name).Select(item => kind.Read(item.Id, item.Body)))];
        section.RejectOthers(Whole);
        return all;
    }

    /// <summary>The section as a cluster file has it.</summary>
    public TreeFields Write(ValueList<Constraint> constraints) =>
        kinds.Aggregate(new TreeFields(), (section, kind) =>
            section.Objects(kind.Name, constraints.Where(kind.Has), one => one.Id, kind.Write));

    /// <summary>Reads the section of a CIB, in document order.</summary>
    public ValueList<Constraint> Read(CibScope scope, CibElement? section)
    {
        var constraints = new List<Constraint>();
        foreach (var element in section?.Children ?? [])
        {
            if (kinds.FirstOrDefault(kind => kind.Element == element.Name) is { } known)
            {
                constraints.Add(known.Read(scope, element));
            }
            else
            {
                scope.Warning("HA4015", element, "it is not known inside of <constraints>; it is ignored");
            }
        }

        return constraints.ToValueList();
    }

    /// <summary>Writes the constraints of a CIB, in their order.</summary>
    public void Write(CibOutput output, ValueList<Constraint> constraints)
    {
        foreach (var constraint in constraints)
        {
            KindOf(constraint).Write(output, constraint);
        }
    }

    /// <summary>Says which constraints of a CIB are about nothing that there is.</summary>
    /// <param name="constraints">The constraints.</param>
    /// <param name="known">Ids of resources, templates and tags.</param>
    /// <param name="diagnostics">Takes a warning for each.</param>
    public void Check(ValueList<Constraint> constraints, HashSet<string> known, DiagnosticList diagnostics)
    {
        var unknown = 0;
        foreach (var constraint in constraints)
        {
            var at = new Position(constraint.Origin.File ?? "", constraint.Origin.Line, constraint.Origin.Column);
            var kind = KindOf(constraint);
            foreach (var name in kind.NamesIn(constraint))
            {
                // Looking for what was meant takes long: not for more than are reported.
                if (!known.Contains(name) && ++unknown <= Diagnostic.Limit)
                {
                    diagnostics.Warning("HA4061", at,
                        $"constraint '{constraint.Id}': there is no resource '{name}'; it has no effect on that",
                        Suggestion.For(name, known));
                }
            }

            if (kind.IsAboutNothing(constraint))
            {
                diagnostics.Warning("HA4062", at, $"constraint '{constraint.Id}' names no resource; it is ignored");
            }
        }
    }

    /// <summary>Constraints of a CIB as a cluster file can say them. What it cannot say is left out and noted.
    /// </summary>
    public ValueList<Constraint> Import(ValueList<Constraint> constraints, ImportedNames names, ImportNotes notes)
    {
        var kept = new List<Constraint>();
        foreach (var constraint in constraints)
        {
            var (converted, problem) = KindOf(constraint).Import(constraint, names);
            if (converted is not null)
            {
                kept.Add(converted);
            }
            else
            {
                notes.Add("HA4120", constraint.Origin, $"constraint '{constraint.Id}' is left out: {problem}");
            }
        }

        return InOrder(kept);
    }

    /// <summary>The order of a cluster file, by kind.</summary>
    public ValueList<Constraint> InOrder(IReadOnlyList<Constraint> all) =>
        kinds.SelectMany(kind => all.Where(kind.Has)).ToValueList();

    /// <summary>What knows the constraint.</summary>
    public ConstraintKind KindOf(Constraint constraint) => kinds.First(kind => kind.Has(constraint));
}
