using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>The result of importing a Pacemaker configuration.</summary>
/// <param name="Configuration">The configuration, reduced to what a cluster configuration file can express.</param>
/// <param name="Notes">What was dropped or changed, with its position in the CIB.</param>
/// <param name="Text">The text of the cluster configuration file.</param>
/// <param name="Problems">The errors found by reading that text back; empty if it is ready to use.</param>
public sealed record ImportedCluster(
    Configuration Configuration, IReadOnlyList<Diagnostic> Notes, string Text, IReadOnlyList<Diagnostic> Problems);

/// <summary>Converts a Pacemaker configuration to a cluster configuration file. Legacy names are updated, values are
/// normalized, and anything that the file cannot express is dropped with a note.</summary>
public static class CibImport
{
    // Informational properties that Pacemaker sets itself. They are not imported as options.
    private static readonly string[] s_information =
        ["dc-version", "cluster-infrastructure", "cluster-name", "last-lrm-refresh", "have-watchdog", "probe_complete"];

    // Pacemaker 1.1 cluster options that map to resource or operation defaults.
    private static readonly (string Option, string Meta)[] s_resourceDefaults =
        [("default-resource-stickiness", "resource-stickiness"), ("is-managed-default", "is-managed")];

    private static readonly (string Option, string Attribute)[] s_operationDefaults =
        [("default-action-timeout", "timeout")];

    /// <summary>False for a note about an unknown setting, or about another form with the same meaning.</summary>
    public static bool IsLoss(Diagnostic note) =>
        note.Code is not ("HA4103" or "HA4106" or "HA4110" or "HA4113" or "HA4118");

    /// <summary>Converts a configuration.</summary>
    /// <param name="original">The configuration as read by <see cref="CibXmlReader"/>.</param>
    /// <param name="agents">Additional agent-specific checks; null for none.</param>
    public static ImportedCluster ToClusterFile(
        Configuration original, AgentValidation? agents = null)
    {
        var notes = new ImportNotes();
        var imported = ImportedWorkers.Convert(WithDefaults(original), notes);
        var nodes = NodesOf(imported, notes);
        var resources = ImportedResources.Of(imported, nodes, notes);
        var names = new ImportedNames(nodes, resources, imported.Tags);
        var tags = TagsOf(imported, names, notes);
        var known = names with { Tags = tags };
        var configuration = new Configuration
        {
            ClusterName = imported.ClusterName,
            Properties = PropertiesOf(imported, notes),
            Nodes = nodes,
            Resources = resources.Resources,
            Templates = resources.Templates,
            Constraints =
                [.. ConstraintSection.Known.Import(imported.Constraints, known, notes).Select(ImportedIds.Without)],
            ResourceDefaults = WithoutRetries(ImportedValues.Of(
                imported.ResourceDefaults, PropertyCatalog.Meta, "rsc-defaults", "resource defaults", notes)),
            OperationDefaults = ImportedValues.Of(
                imported.OperationDefaults, PropertyCatalog.Operation, "op-defaults", "operation defaults", notes),
            FencingLevels = LevelsOf(imported, known, notes),
            Tags = tags,
            Alerts = imported.Alerts,
        };
        configuration = WithFailoverOfPair(ImportedKeys.AddTo(configuration, original, notes));
        var text = ClusterFileWriter.Write(configuration);
        var problems = ClusterFileReader.ReadText(text, agents: agents).Diagnostics
            .Where(item => item.Severity == Severity.Error).ToList();
        return new ImportedCluster(configuration, notes.All, text, problems);
    }

    // Moves Pacemaker 1.1 cluster options such as default-resource-stickiness into the resource and operation defaults.
    // An explicit default takes precedence over such an option.
    private static Configuration WithDefaults(Configuration original) => original with
    {
        ResourceDefaults = Defaults(original, s_resourceDefaults).AddRange(original.ResourceDefaults),
        OperationDefaults = Defaults(original, s_operationDefaults).AddRange(original.OperationDefaults),
        Properties = original.Properties.Select(set => set with
        {
            Values = set.Values.Where(pair => !s_resourceDefaults.Concat(s_operationDefaults)
                .Any(known => known.Item1 == pair.Name.Replace('_', '-'))).ToValueList(),
        }).ToValueList(),
    };

    // Pacemaker leaves a resource stopped when failures have banned it from every node.
    private static ValueList<AttributeSet> WithoutRetries(ValueList<AttributeSet> defaults) =>
        WithDefault(defaults, "rsc-defaults", new NameValue("keep-retrying", "false"));

    // Pacemaker's pairs fail over without fencing, unless corosync denies quorum, which then holds here too.
    private static Configuration WithFailoverOfPair(Configuration configuration) =>
        !UnfencedPair.IsPair(configuration) || UnfencedPair.OnSharedDisk(configuration).Any() ? configuration
            : configuration with
            {
                Properties = WithDefault(
                    configuration.Properties, "cluster-options", new NameValue(UnfencedPair.Option, "true")),
            };

    private static ValueList<AttributeSet> WithDefault(ValueList<AttributeSet> sets, string id, NameValue setting)
    {
        var plain = sets.FirstOrDefault(set => set.Id == id && set.Rule is null);
        return sets.FindFirst(setting.Name) is not null ? sets
            : plain is null ? [AttributeSet.Of(id, [setting]), .. sets]
            : [.. sets.Select(set => set == plain ? set with { Values = set.Values.Add(setting) } : set)];
    }

    private static ValueList<AttributeSet> Defaults(Configuration original, (string Option, string Name)[] names)
    {
        var values = original.Properties.SelectMany(set => set.Values)
            .SelectMany(pair => names.Where(known => known.Option == pair.Name.Replace('_', '-'))
                .Select(known => pair with { Name = known.Name }))
            .ToList();
        return values.Count == 0 ? default : [AttributeSet.Of("defaults-of-old", values)];
    }

    /// <summary>Returns true if Pacemaker sets the cluster option itself.</summary>
    public static bool IsSetByPacemaker(string option) => s_information.Contains(option, StringComparer.Ordinal);

    /// <summary>Converts the cluster options, translating legacy names.</summary>
    internal static ValueList<AttributeSet> PropertiesOf(Configuration imported, ImportNotes notes)
    {
        var first = imported.Properties.Where(set => set is { Id: OptionSets.Bootstrap, Rule: null }).ToList();
        var sets = imported.Properties.Select(set => set with
        {
            Values = set.Values
                .Where(pair => set.Id == OptionSets.Bootstrap || first.FindFirst(pair.Name) is null)
                .Where(pair => !IsSetByPacemaker(pair.Name))
                .Select(pair => pair with { Name = OptionNames.ToPacemaker3(pair.Name) })
                .ToValueList(),
        });
        return ImportedValues.Of(
            sets.ToValueList(), PropertyCatalog.Cluster, "cluster-options", "cluster options", notes);
    }

    private static ValueList<Node> NodesOf(Configuration imported, ImportNotes notes)
    {
        var nodes = new List<Node>();
        var areNumbers = imported.Nodes.Where(node => node.Kind == NodeKind.Member)
            .All(node => int.TryParse(node.Id, out var id) && id > 0);
        foreach (var node in imported.Nodes)
        {
            if (node.Kind != NodeKind.Member)
            {
                notes.Add("HA4101", node.Origin, $"node '{node.Name}' is not imported because " + (node.Kind == NodeKind.Remote
                    ? "it is a remote node without a connection resource (ocf:pacemaker:remote)" : "its type, ping, is not supported"));
                continue;
            }

            if (nodes.Exists(other => other.Name == node.Name))
            {
                notes.Add("HA4101", node.Origin, $"node '{node.Name}' is defined twice, and only the first definition is imported");
                continue;
            }

            if (!areNumbers)
            {
                notes.Add("HA4102", node.Origin,
                    $"node '{node.Name}' was given the id {nodes.Count + 1} because all nodes are renumbered if any ID in the CIB is not a positive integer; "
                        + "remove the node's key 'id' from the imported file, so that the cluster uses the node's real ID");
            }

            nodes.Add(node with
            {
                Id = areNumbers ? node.Id : $"{nodes.Count + 1}",
                Score = Score.Zero,
                Attributes = ImportedValues.Of(node.Attributes, null, $"nodes-{node.Name}", node.Name, notes),
                Utilization = ImportedValues.Of(
                    node.Utilization, null, $"nodes-{node.Name}-utilization", node.Name, notes),
            });
        }

        return nodes.ToValueList();
    }

    /// <summary>Converts the tags, keeping only references to existing resources. Tags that become empty are
    /// dropped.</summary>
    internal static ValueList<Tag> TagsOf(Configuration imported, ImportedNames names, ImportNotes notes)
    {
        var tags = new List<Tag>();
        foreach (var tag in imported.Tags)
        {
            var references = tag.References.Where(name => names.IsResource(name)).ToValueList();
            notes.AddIf(references.Count < tag.References.Count, "HA4103", tag.Origin,
                references.IsEmpty ? $"tag '{tag.Id}' is not imported, because its members are not among the imported resources"
                    : $"tag '{tag.Id}' has members that are not among the imported resources, so it keeps only these: {string.Join(", ", references)}");
            if (!references.IsEmpty)
            {
                tags.Add(tag with { References = references });
            }
        }

        return tags.ToValueList();
    }

    /// <summary>Converts the fencing levels, dropping those without a known target or device. The rest are renumbered
    /// consecutively for each target, because a configuration file numbers levels by their list position.</summary>
    internal static ValueList<FencingLevel> LevelsOf(Configuration imported, ImportedNames names, ImportNotes notes)
    {
        var levels = new List<FencingLevel>();
        imported = ImportedWorkers.WithoutLostNotifiers(imported, names, notes);
        foreach (var level in imported.FencingLevels)
        {
            // Part of a level does not isolate a node, and a node without levels would use any single device. An
            // incomplete level is therefore dropped only if the node has a complete one, and is otherwise an error.
            var missing = level.Devices.Where(id => !names.IsDevice(id)).ToList();
            var hasComplete = imported.FencingLevels.Any(other =>
                FencingTarget.Of(other) == FencingTarget.Of(level) && other.Devices.All(names.IsDevice));
            var target = level.Target is null ? null : names.NodeOf(level.Target);
            var hasTarget = target is not null || level.TargetPattern is not null || level.TargetAttribute is not null;
            if (missing.Count > 0 && missing.Count < level.Devices.Count)
            {
                notes.Add("HA4104", level.Origin,
                    $"fencing level '{level.Id}' {(hasComplete || !hasTarget ? "is not imported" : "is imported but cannot work")}, because its device {missing[0]} is not among the imported fence devices; "
                        + $"to use the level, define {missing[0]} in the imported file's fencing section and check its fencing-levels section");
            }

            if (missing.Count == level.Devices.Count || !hasTarget)
            {
                notes.Add("HA4104", level.Origin,
                    $"fencing level '{level.Id}' is not imported: " + (missing.Count == level.Devices.Count
                        ? "none of its devices is among the imported fence devices"
                        : "its 'target' attribute does not name an imported node, and it has no 'target-pattern' or 'target-attribute'"));
            }
            else if (missing.Count == 0 || !hasComplete)
            {
                levels.Add(FencingTarget.Read(FencingTarget.Of(level with { Target = target })) with
                {
                    Index = level.Index,
                    Devices = level.Devices,
                    Origin = level.Origin,
                });
            }
        }

        return FencingTarget.Numbered(levels);
    }
}

/// <summary>The names of the imported nodes, resources and tags, for checking references during an import.</summary>
internal sealed record ImportedNames(ValueList<Node> Nodes, ResourcesAndTemplates Resources, ValueList<Tag> Tags)
{
    private readonly HashSet<string> _resources = Resources.Resources.SelectMany(ResourceTree.Of)
        .Select(resource => resource.Id)
        .Concat(Resources.Templates.Select(template => template.Id)).ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns the node that a name refers to, in the node's own spelling; null if there is none.</summary>
    public string? NodeOf(string name) => NodeNameMatch.Find(Nodes.Select(node => node.Name), name);

    public bool IsResource(string name) => _resources.Contains(name);

    public bool IsDevice(string name) =>
        Resources.Resources.Any(resource => resource.Id == name && resource is Primitive { IsFencingDevice: true });

    public bool IsResourceOrTag(string name) =>
        IsResource(name) || Tags.Any(tag => tag.Id == name);
}

/// <summary>Collects the warnings of an import about what was dropped or changed.</summary>
internal sealed class ImportNotes
{
    private readonly List<Diagnostic> _notes = [];

    public IReadOnlyList<Diagnostic> All => _notes;

    public void Add(string code, Origin at, string message, string fix = "") => _notes.Add(new Diagnostic(
        Severity.Warning, code, new Position(at.File ?? "", at.Line, at.Column), message, fix));

    public void AddIf(bool isSo, string code, Origin at, string message)
    {
        if (isSo)
        {
            Add(code, at, message);
        }
    }
}
