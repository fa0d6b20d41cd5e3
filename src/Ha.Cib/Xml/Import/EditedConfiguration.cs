using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Applies an edit of the CIB XML, as made with cibadmin, to the current configuration. Unchanged elements
/// keep their existing values, and changed ones are converted as in an import.</summary>
public static class EditedConfiguration
{
    /// <summary>The pseudo file name in the origin of elements changed with cibadmin. Constraints with this origin
    /// survive applying a new configuration file.</summary>
    public const string Source = "cibadmin";

    /// <summary>The reason of the revision that a takeover creates, which brings such constraints along.</summary>
    public const string TakeoverReason = "taken over from Pacemaker";

    private const string OrderNote = "HA4110";

    /// <summary>Returns the configuration after the edit.</summary>
    /// <param name="present">The current configuration.</param>
    /// <param name="shown">The configuration read from the XML before the edit.</param>
    /// <param name="edited">The configuration read from the edited XML.</param>
    /// <param name="placeOf">Finds out whether an element is unchanged, given its section name and its ID. Returns the
    /// element's index in the current section, or null if the element is new or changed. To compare a whole section,
    /// the ID is empty, and 0 means unchanged.</param>
    /// <returns>The new configuration, or null and an error message if the edit is not supported.</returns>
    public static (Configuration? Configuration, string Problem) Apply(
        Configuration present, Configuration shown, Configuration edited, Func<string, string, int?> placeOf)
    {
        if (FindDuplicateId(edited) is { } id)
        {
            return (null, $"the id '{id}' is used twice");
        }

        var (notes, oldNotes) = (new ImportNotes(), new ImportNotes());
        var unedited = Convert(present, shown, static (_, _) => null, oldNotes);
        var next = UnseenValues.Keep(present, unedited, Convert(present, edited, placeOf, notes));

        // The XML of a cluster that was taken over can still show a setting or an operation that has no effect.
        var known = oldNotes.All.Where(note => note.Code is "HA4106" or "HA4118").Select(note => note.Message).ToList();
        var problem = notes.All.FirstOrDefault(note => note.Code != OrderNote && !known.Contains(note.Message));
        return problem is null ? (next, "") : (null, problem.Message);
    }

    private static Configuration Convert(
        Configuration present, Configuration edited, Func<string, string, int?> placeOf, ImportNotes notes)
    {
        var resources = ResourcesOf(present, edited, placeOf, notes);
        var names = new ImportedNames(present.Nodes, resources, edited.Tags);
        var tags = placeOf("tags", "") is null ? CibImport.TagsOf(edited, names, notes) : present.Tags;
        names = names with { Tags = tags };
        return present with
        {
            Resources = resources.Resources,
            Templates = resources.Templates,
            Tags = tags,
            Nodes = [.. present.Nodes.Select(
                node => placeOf("nodes", node.Id) is null ? NodeOf(node, edited, notes) : node)],
            Alerts = [.. edited.Alerts.Select(alert => placeOf("alerts", alert.Id) is { } place
                ? present.Alerts[place] : WithOldRetries(alert, present))],
            ClusterName = edited.ClusterName.Length > 0 ? edited.ClusterName : present.ClusterName,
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
    }

    private static Alert WithOldRetries(Alert alert, Configuration present) =>
        present.Alerts.FirstOrDefault(old => old.Id == alert.Id) is { } old
            ? alert with { RetryFor = old.RetryFor } : alert;

    /// <summary>Returns <paramref name="next"/> plus the constraints that cibadmin created in
    /// <paramref name="present"/>, which survive applying a file. A constraint is dropped if the new configuration
    /// reuses its ID or lacks its resource.</summary>
    public static Configuration WithCibadminConstraints(Configuration present, Configuration next) =>
        WithKept(present, next, one => one.Origin.File == Source);

    /// <summary>Does the same only for the constraints that are state, such as DRBD's against promoting outdated data.
    /// Those that <paramref name="next"/> has from an old revision or a backup are removed.</summary>
    public static Configuration WithStateConstraints(Configuration present, Configuration next) =>
        WithKept(present, next, IsState);

    /// <summary>Returns the IDs of the constraints from cibadmin that are not state.</summary>
    public static IEnumerable<string> KeptConstraints(Configuration configuration) =>
        configuration.Constraints.Where(one => one.Origin.File == Source && !IsState(one)).Select(one => one.Id);

    private static bool IsState(Constraint one) => one.Origin.File == Source && ImportedState.IsState(one);

    private static Configuration WithKept(Configuration present, Configuration next, Func<Constraint, bool> isKept)
    {
        next = next with { Constraints = next.Constraints.Where(one => !isKept(one)).ToValueList() };
        var made = present.Constraints.Where(one => isKept(one) && next.Constraints.All(other => other.Id != one.Id))
            .ToList();
        if (made.Count == 0)
        {
            return next;
        }

        var names = new ImportedNames(next.Nodes, new ResourcesAndTemplates(next.Resources, next.Templates), next.Tags);
        var kept = ConstraintSection.Known.Import(made.ToValueList(), names, new ImportNotes());
        return next with { Constraints = ConstraintSection.Known.InOrder([.. next.Constraints, .. kept]) };
    }

    /// <summary>Returns the configuration that a rollback to <paramref name="old"/> applies. The members and the
    /// constraints that are state stay as they are in <paramref name="present"/>.</summary>
    public static Configuration RolledBack(Configuration present, Configuration old) =>
        WithStateConstraints(present, ClusterNodes.Of(present)?.CompleteOld(old) ?? old);

    /// <summary>True if the configuration has constraints created with cibadmin, or has a DRBD resource, whose handlers
    /// can create one at any time.</summary>
    public static bool UsesCibadmin(Configuration present) =>
        present.Constraints.Any(one => one.Origin.File == Source)
        || present.Resources.SelectMany(ResourceTree.Of).Any(one => one is Primitive { Agent.Type: "drbd" });

    /// <summary>Returns the configuration without the constraints of moves, bans and DRBD's handler.</summary>
    public static Configuration WithoutState(Configuration configuration) =>
        configuration with { Constraints = [.. configuration.Constraints.Where(one => !IsState(one))] };

    /// <summary>Returns the configuration with further constraints, as if cibadmin had created them.</summary>
    public static Configuration WithConstraints(Configuration configuration, IEnumerable<Constraint> added) =>
        configuration with
        {
            Constraints =
                ConstraintSection.Known.InOrder([.. configuration.Constraints, .. added.Select(WithCibadminOrigin)]),
        };

    private static Node NodeOf(Node node, Configuration edited, ImportNotes notes)
    {
        var changed = edited.Nodes.FirstOrDefault(one => one.Name == node.Name) ?? node;
        var marks = node.Attributes.Where(Witnesses.IsMark).ToValueList();
        var sets = new AttributeLayers(LayerKind.NodeAttributes, node.Name, changed.Attributes, [])
            .With([.. marks.SelectMany(set => set.Values).Select(pair => pair with { Value = null })]);
        return node with
        {
            Attributes = ImportedValues.Of(sets, null, $"nodes-{node.Name}", node.Name, notes).AddRange(marks),
            Utilization = ImportedValues.Of(changed.Utilization, null, $"nodes-{node.Name}-utilization", node.Name, notes),
        };
    }

    // An operation keeps its key in cluster.conf. The defaults from the agent's metadata, which the view hides, stay.
    private static Resource WithOldOperations(Resource edited, Resource? old)
    {
        if ((edited, old) is not (Primitive now, Primitive before) || now.Agent != before.Agent)
        {
            return edited;
        }

        var written = before.Operations.Where(one => !DefaultMonitors.IsDefault(one)).ToList();
        var renamed = now.Operations.Select(one => one with
        {
            Id = written.Find(same => same.Name == one.Name && same.Interval == one.Interval)?.Id ?? one.Id,
        }).ToValueList();
        var defaults = before.Operations.Except(written)
            .Where(one => now.Operations.All(other => other.Name != one.Name));
        var areUnique = renamed.DistinctBy(one => one.Id).Count() == renamed.Count;
        return now with { Operations = [.. areUnique ? renamed : now.Operations, .. defaults] };
    }

    private static string? FindDuplicateId(Configuration edited) =>
        edited.Constraints.Select(one => one.Id)
            .Concat(edited.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id))
            .Concat(edited.Templates.Select(one => one.Id))
            .GroupBy(id => id, StringComparer.Ordinal).FirstOrDefault(same => same.Skip(1).Any())?.Key;

    private static ResourcesAndTemplates ResourcesOf(
        Configuration present, Configuration edited, Func<string, string, int?> placeOf, ImportNotes notes)
    {
        // The index counts the children of the XML resources section, which lists the templates first. Subtract their
        // count to get an index into the resources.
        Resource? Old(string id) => placeOf("resources", id) is { } place && place >= present.Templates.Count
            ? present.Resources[place - present.Templates.Count] : null;
        var changed = edited.Resources.Where(one => Old(one.Id) is null).ToValueList();
        var converted = ImportedResources.Of(edited with { Resources = changed }, present.Nodes, notes);
        var byId = present.Resources.SelectMany(ResourceTree.Of).ToDictionary(one => one.Id, StringComparer.Ordinal);
        var isNew = ResourceTree.Map(converted.Resources, one => WithOldOperations(one, byId.GetValueOrDefault(one.Id)))
            .ToDictionary(one => one.Id, one => WithCibadminOrigin(one), StringComparer.Ordinal);
        var all = edited.Resources.Select(one => Old(one.Id) ?? isNew.GetValueOrDefault(one.Id)).OfType<Resource>()
            .ToList();

        // A fence device inside a group or clone becomes a top-level resource.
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
        // Convert all constraints, because the edit may have removed the resource of an unchanged one.
        var converted = ConstraintSection.Known.Import(edited.Constraints, names, notes)
            .ToDictionary(one => one.Id, StringComparer.Ordinal);
        return ConstraintSection.Known.InOrder([.. edited.Constraints.Where(one => converted.ContainsKey(one.Id))
            .Select(one => placeOf("constraints", one.Id) is { } place
                ? present.Constraints[place] : Changed(converted[one.Id], present))]);
    }

    // XML that differs only in its layout leaves the constraint as it is.
    private static Constraint Changed(Constraint converted, Configuration present)
    {
        var changed = ImportedIds.Without(converted);
        return present.Constraints.FirstOrDefault(old => old.Id == changed.Id) is { } old
            && ImportedIds.Without(old) == changed ? old : WithCibadminOrigin(changed);
    }

    private static Resource WithCibadminOrigin(Resource one) => one with { Origin = OriginOf(one.Id) };

    // Replaces the constraint's source positions with the cibadmin origin. The positions refer to the edited XML, which
    // is not stored.
    private static Constraint WithCibadminOrigin(Constraint one) => one switch
    {
        LocationConstraint location => location with
        {
            Origin = OriginOf(one.Id),
            Rules = location.Rules.Select(WithCibadminOrigin).ToValueList(),
        },
        _ => one with { Origin = OriginOf(one.Id) },
    };

    private static Rule WithCibadminOrigin(Rule rule) => rule with { Origin = OriginOf(rule.Id) };

    private static Origin OriginOf(string id) => new(Source, 0, 0) { ElementId = id };
}
