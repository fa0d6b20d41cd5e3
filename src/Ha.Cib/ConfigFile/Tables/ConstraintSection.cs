using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Reads and writes the constraints section in both formats, HOCON and CIB XML, by dispatching to each kind of
/// constraint.</summary>
/// <param name="kinds">The kinds of constraint, in configuration file order.</param>
internal sealed class ConstraintSection(IReadOnlyList<ConstraintKind> kinds)
{
    private static readonly ConstraintSection s_known = new(ConstraintTables.All);
    private static readonly AsyncLocal<ConstraintSection?> s_trial = new();

    /// <summary>The instance that handles all kinds of constraint, including a kind added by
    /// <see cref="RegisterForTest"/>.</summary>
    public static ConstraintSection Known => s_trial.Value ?? s_known;

    /// <summary>The schema for reference.conf: the constraints section, followed by each kind.</summary>
    public IEnumerable<SchemaSection> Sections => kinds.Select(kind => kind.Section).Prepend(Whole);

    private SchemaSection Whole { get; } = new(
        "constraints", "Constraints on where resources run and in which order. Scores are added up for each node, and INFINITY and -INFINITY are mandatory", [.. kinds.Select(kind => kind.Definition)]);

    /// <summary>Registers an extra kind of constraint for the current async flow. For tests only.</summary>
    public static void RegisterForTest(ConstraintKind trial) =>
        s_trial.Value = new ConstraintSection([.. ConstraintTables.All, trial]);

    /// <summary>Reads the constraints section of a cluster configuration file.</summary>
    public IEnumerable<Constraint> Read(FileScope file)
    {
        if (file.Object("constraints") is not { } section)
        {
            return [];
        }

        Constraint[] all =
            [.. kinds.SelectMany(kind => section.Objects(kind.Name).Select(item => kind.Read(item.Id, item.Body)))];
        section.RejectUnknownKeys(Whole);
        return all;
    }

    /// <summary>Builds the constraints section of a cluster configuration file.</summary>
    public TreeFields Write(ValueList<Constraint> constraints) =>
        kinds.Aggregate(new TreeFields(), (section, kind) =>
            section.Objects(kind.Name, constraints.Where(kind.Has), one => one.Id, kind.Write));

    /// <summary>Reads the constraints element of CIB XML, in document order.</summary>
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
                scope.Warning("HA4015", element, "this element is not valid inside <constraints> and is ignored");
            }
        }

        return constraints.ToValueList();
    }

    /// <summary>Writes the constraints as CIB XML, in the given order.</summary>
    public void Write(CibOutput output, ValueList<Constraint> constraints)
    {
        foreach (var constraint in constraints)
        {
            KindOf(constraint).Write(output, constraint);
        }
    }

    /// <summary>Warns about CIB constraints that refer to unknown resources or to none.</summary>
    /// <param name="constraints">The constraints to check.</param>
    /// <param name="known">The IDs of all resources, templates and tags.</param>
    /// <param name="diagnostics">Receives the warnings.</param>
    public void Check(ValueList<Constraint> constraints, HashSet<string> known, DiagnosticList diagnostics)
    {
        var unknown = 0;
        foreach (var constraint in constraints)
        {
            var at = new Position(constraint.Origin.File ?? "", constraint.Origin.Line, constraint.Origin.Column);
            var kind = KindOf(constraint);
            foreach (var name in kind.NamesIn(constraint))
            {
                // Computing a spelling suggestion is expensive, so skip it once the diagnostic limit is reached.
                if (!known.Contains(name) && ++unknown <= Diagnostic.Limit)
                {
                    var effect = kind.SetMembersIn(constraint).Contains(name)
                        ? "that member of the resource set is skipped" : "the constraint has no effect";
                    diagnostics.Warning("HA4061", at,
                        $"constraint '{constraint.Id}': there is no resource '{name}', so {effect}",
                        Suggestion.For(name, known));
                }
            }

            if (kind.LacksResources(constraint))
            {
                diagnostics.Warning("HA4062", at, $"constraint '{constraint.Id}' names no resource and is ignored");
            }
        }
    }

    /// <summary>Converts CIB constraints to their configuration file form. Constraints that the file cannot express are
    /// dropped with a note.</summary>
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
                notes.Add("HA4120", constraint.Origin, $"constraint '{constraint.Id}' is not imported: {problem}");
            }
        }

        return InOrder(kept);
    }

    /// <summary>Sorts constraints by kind, in the order in which a configuration file lists them: location, colocation,
    /// order, ticket.</summary>
    public ValueList<Constraint> InOrder(IReadOnlyList<Constraint> all) =>
        kinds.SelectMany(kind => all.Where(kind.Has)).ToValueList();

    public ConstraintKind KindOf(Constraint constraint) => kinds.First(kind => kind.Has(constraint));
}
