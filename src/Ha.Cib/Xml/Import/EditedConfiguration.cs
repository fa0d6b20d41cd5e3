using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>A configuration of which somebody edited Pacemaker's XML, as cibadmin does: what was not touched stays the
/// value that it is, and the rest is converted as an import does it.</summary>
public static class EditedConfiguration
{
    /// <summary>Stands for the file in the origin of what was changed so. Constraints with it outlive a new cluster
    /// file.</summary>
    public const string Source = "cibadmin";

    private const string OrderNote = "HA4110";

    /// <summary>The configuration after the edit.</summary>
    /// <param name="present">As it is.</param>
    /// <param name="edited">What the edited XML says.</param>
    /// <param name="placeOf">Of an element with this id, directly in this section: where the same one stands among the
    /// present ones; null for one that is new or changed. Of sections that are taken as a whole the id is empty, and
    /// the place zero.</param>
    /// <returns>Null, with a sentence, for what a cluster cannot have.</returns>
    public static (Configuration? Configuration, string Problem) Of(
        Configuration present, Configuration edited, Func<string, string, int?> placeOf)
    {
        if (Doubled(edited) is { } id)
        {
            return (null, $"the id '{id}' is used twice");
        }

        var notes = new ImportNotes();
        var resources = ResourcesOf(present, edited, placeOf, notes);
        var names = new ImportedNames(present.Nodes, resources, edited.Tags);
        var tags = placeOf("tags", "") is null ? CibImport.TagsOf(edited, names, notes) : present.Tags;
        names = names with { Tags = tags };
        var next = present with
        {
            Resources = resources.Resources,
            Templates = resources.Templates,
            Tags = tags,
            Constraints = ConstraintsOf(present, edited, placeOf, names, notes),
            Properties = placeOf("crm_config", "") is null
                ? CibImport.PropertiesOf(edited, notes) : present.Properties,
            ResourceDefaults = placeOf("rsc_defaults", "") is null
                ? ImportedValues.Of(
                    edited.ResourceDefaults, PropertyCatalog.Meta, "rsc-defaults", "resource defaults", notes)
                : present.ResourceDefaults,
            OperationDefaults = placeOf("op_defaults", "") is null
                ? ImportedValues.Of(
                    edited.OperationDefaults, PropertyCatalog.Operation, "op-defaults", "operation defaults", notes)
                : present.OperationDefaults,
            FencingLevels = placeOf("fencing-topology", "") is null
                ? CibImport.LevelsOf(edited, names, notes) : present.FencingLevels,
        };
        var problem = notes.All.FirstOrDefault(note => note.Code != OrderNote);
        return problem is null ? (next, "") : (null, problem.Message);
    }

    /// <summary>A new configuration with the constraints that cibadmin made in the present one, such as the one with
    /// which DRBD keeps old data from being promoted: who applies a cluster file does not know of them. Where the file
    /// has the id itself, or no longer has the resource, they go.</summary>
    public static Configuration WithMade(Configuration present, Configuration next)
    {
        var made = present.Constraints.Where(one => one.Origin.File == Source
            && next.Constraints.All(other => other.Id != one.Id)).ToList();
        if (made.Count == 0)
        {
            return next;
        }

        var names = new ImportedNames(next.Nodes, new ResourcesAndTemplates(next.Resources, next.Templates), next.Tags);
        var kept = ConstraintSection.Known.Import(made.ToValueList(), names, new ImportNotes());
        return next with { Constraints = ConstraintSection.Known.InOrder([.. next.Constraints, .. kept]) };
    }

    /// <summary>Somebody made constraints with cibadmin, or may at any moment, as DRBD's handlers do.</summary>
    public static bool IsAtWork(Configuration present) =>
        present.Constraints.Any(one => one.Origin.File == Source)
        || present.Resources.SelectMany(ResourceTree.Of).Any(one => one is Primitive { Agent.Type: "drbd" });

    private static string? Doubled(Configuration edited) =>
        edited.Constraints.Select(one => one.Id)
            .Concat(edited.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id))
            .Concat(edited.Templates.Select(one => one.Id))
            .GroupBy(id => id, StringComparer.Ordinal).FirstOrDefault(same => same.Skip(1).Any())?.Key;

    private static ResourcesAndTemplates ResourcesOf(
        Configuration present, Configuration edited, Func<string, string, int?> placeOf, ImportNotes notes)
    {
        // Templates stand before the resources in the same section.
        Resource? Old(string id) => placeOf("resources", id) is { } place && place >= present.Templates.Count
            ? present.Resources[place - present.Templates.Count] : null;
        var changed = edited.Resources.Where(one => Old(one.Id) is null).ToValueList();
        var converted = ImportedResources.Of(edited with { Resources = changed }, present.Nodes, notes);
        var isNew = converted.Resources.ToDictionary(one => one.Id, one => Marked(one), StringComparer.Ordinal);
        var all = edited.Resources.Select(one => Old(one.Id) ?? isNew.GetValueOrDefault(one.Id)).OfType<Resource>()
            .ToList();

        // A fencing device that was written into a group stands for itself.
        var moved = isNew.Values.Where(one => edited.Resources.All(other => other.Id != one.Id));
        return new ResourcesAndTemplates(
            ImportedResources.InOrder([.. all, .. moved]),
            edited.Templates.Select(one => placeOf("resources", one.Id) is { } place && place < present.Templates.Count
                ? present.Templates[place]
                : converted.Templates.FirstOrDefault(known => known.Id == one.Id) ?? one).ToValueList());
    }

    private static ValueList<Constraint> ConstraintsOf(
        Configuration present, Configuration edited, Func<string, string, int?> placeOf, ImportedNames names,
        ImportNotes notes)
    {
        // All are converted, since one that nobody touched may have lost its resource.
        var converted = ConstraintSection.Known.Import(edited.Constraints, names, notes)
            .ToDictionary(one => one.Id, StringComparer.Ordinal);
        return ConstraintSection.Known.InOrder([.. edited.Constraints.Where(one => converted.ContainsKey(one.Id))
            .Select(one => placeOf("constraints", one.Id) is { } place
                ? present.Constraints[place] : Marked(converted[one.Id]))]);
    }

    private static Resource Marked(Resource one) => one with { Origin = OriginOf(one.Id) };

    // Lines of a text that nobody keeps say nothing.
    private static Constraint Marked(Constraint one) => one switch
    {
        LocationConstraint location => location with
        {
            Origin = OriginOf(one.Id),
            Rules = location.Rules.Select(Marked).ToValueList(),
        },
        _ => one with { Origin = OriginOf(one.Id) },
    };

    private static Rule Marked(Rule rule) => rule with { Origin = OriginOf(rule.Id) };

    private static Origin OriginOf(string id) => new(Source, 0, 0) { ElementId = id };
}
