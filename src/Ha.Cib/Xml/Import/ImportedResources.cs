using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>The top-level resources and the templates of a configuration.</summary>
internal sealed record ResourcesAndTemplates(ValueList<Resource> Resources, ValueList<Template> Templates);

/// <summary>Converts imported resources to their configuration file form and order: primitives, groups, clones, and
/// then fence devices.</summary>
internal static class ImportedResources
{
    private static readonly string[] s_classes = ["ocf", "systemd", "service", "lsb", "ha", "stonith"];

    public static ResourcesAndTemplates Of(Configuration imported, ValueList<Node> nodes, ImportNotes notes)
    {
        var templates = imported.Templates.ToDictionary(template => template.Id, StringComparer.Ordinal);
        var resources = new List<Resource>();
        var devices = new List<Resource>();
        foreach (var resource in imported.Resources)
        {
            if (Convert(resource, templates, nodes, devices, notes) is { } converted)
            {
                (converted is Primitive { IsFencingDevice: true } ? devices : resources).Add(converted);
            }
        }

        var ordered = InOrder([.. resources, .. devices]);
        var isAsBefore = ordered.Where(one => one is not Primitive { IsFencingDevice: true })
            .Select(one => one.Id).SequenceEqual(resources.Select(one => one.Id));
        notes.AddIf(!isAsBefore, "HA4110", resources.Count > 0 ? resources[0].Origin : Origin.None,
            "the resources were reordered in the imported file (primitives, then groups, then clones), which can change the placement of resources with "
                + "equal priority; set the meta attribute 'priority' where the order matters");
        var used = ordered.SelectMany(ResourceTree.Of).OfType<Primitive>().Select(primitive => primitive.TemplateId)
            .ToHashSet(StringComparer.Ordinal);
        return new ResourcesAndTemplates(
            ordered,
            imported.Templates.Where(template => used.Contains(template.Id))
                .Select(template => TemplateOf(template, notes)).ToValueList());
    }

    /// <summary>Sorts resources into configuration file order: primitives, groups, clones, and then fence
    /// devices.</summary>
    public static ValueList<Resource> InOrder(IReadOnlyList<Resource> all) =>
        all.Where(one => one is Primitive { IsFencingDevice: false })
            .Concat(all.Where(one => one is Group))
            .Concat(all.Where(one => one is Clone))
            .Concat(all.Where(one => one is not (Group or Clone or Primitive { IsFencingDevice: false })))
            .ToValueList();

    private static Resource? Convert(
        Resource resource, Dictionary<string, Template> templates, ValueList<Node> nodes, List<Resource> devices,
        ImportNotes notes)
    {
        switch (resource)
        {
            case Primitive primitive:
                return PrimitiveOf(primitive, templates, nodes, notes);
            case Group group:
                var members = group.Members
                    .Select(member => Convert(ImportedDevices.Inherit(member, group), templates, nodes, devices, notes))
                    .OfType<Primitive>().ToList();
                devices.AddRange(members.Where(member => member.IsFencingDevice));
                NoteDevices(group, members, notes);
                members.RemoveAll(member => member.IsFencingDevice);
                NoteDroppedSettings(group, notes);
                notes.AddIf(members.Count == 0, "HA4111", group.Origin,
                    $"group '{group.Id}' is not imported because it has no members that can be imported");
                return members.Count == 0 ? null : group with
                {
                    Members = members.ToValueList(),
                    Meta = MetaOf(group, notes),
                    Parameters = default,
                    Utilization = default,
                    Attributes = default,
                };
            case Clone clone:
                return CloneOf(clone, templates, nodes, devices, notes);
            default:
                notes.Add("HA4112", resource.Origin,
                    $"bundle '{resource.Id}' is not imported because bundles are not supported");
                return null;
        }
    }

    private static Clone? CloneOf(
        Clone clone, Dictionary<string, Template> templates, ValueList<Node> nodes, List<Resource> devices,
        ImportNotes notes)
    {
        var child = Convert(ImportedDevices.Inherit(clone.Child, clone), templates, nodes, devices, notes);
        if (child is Primitive { IsFencingDevice: true } device)
        {
            devices.Add(device);
            NoteDevices(clone, [device], notes);
            return null;
        }

        if (child is null)
        {
            notes.Add("HA4111", clone.Origin, $"clone '{clone.Id}' is not imported because it has no resource that can be imported");
            return null;
        }

        NoteDroppedSettings(clone, notes);
        var meta = MetaOf(clone, notes);
        if (clone.IsLegacyPromotable && !meta.Any(set => set.Values.Any(pair => pair.Name == "promotable")))
        {
            var promotable = new NameValue("promotable", "true", clone.Origin);
            meta = meta.Count > 0 && meta[0].Id == $"{clone.Id}-meta"
                ? meta.SetItem(0, meta[0] with { Values = meta[0].Values.Add(promotable) })
                : [AttributeSet.Of($"{clone.Id}-meta", [promotable]), .. meta];
        }

        return clone with
        {
            Child = child,
            IsLegacyPromotable = false,
            Meta = meta,
            Parameters = default,
            Utilization = default,
            Attributes = default,
        };
    }

    private static void NoteDevices(Resource owner, IReadOnlyList<Primitive> members, ImportNotes notes)
    {
        foreach (var device in members.Where(member => member.IsFencingDevice))
        {
            notes.Add("HA4113", device.Origin,
                $"fence device '{device.Id}' was moved out of '{owner.Id}' into the fencing section of the imported file, because a fence device cannot be in a group or clone");
        }
    }

    private static void NoteDroppedSettings(Resource collective, ImportNotes notes)
    {
        var (kind, inside) = collective is Group ? ("group", "its members") : ("clone", "the cloned resource");
        notes.AddIf(!collective.Parameters.IsEmpty, "HA4114", collective.Origin,
            $"the parameters of '{collective.Id}' are not imported, because a {kind} cannot have its own parameters; set them on {inside}");
        notes.AddIf(!collective.Utilization.IsEmpty, "HA4114", collective.Origin,
            $"the utilization of '{collective.Id}' is not imported, because a {kind} cannot have its own utilization; set it on {inside}");
    }

    private static ValueList<AttributeSet> MetaOf(Resource resource, ImportNotes notes)
    {
        var written = resource.Attributes.IsEmpty
            ? resource.Meta
            : resource.Meta.Add(new AttributeSet
            {
                Id = $"{resource.Id}-attributes",
                Score = resource.Meta.IsEmpty ? Score.Zero : Score.Infinity,
                Values = resource.Attributes
                    .Select(item => new NameValue(item.Key, item.Value, resource.Origin)).ToValueList(),
            });
        if (written.FindFirst(SupportChecks.GuestNode) is { } guest)
        {
            notes.Add("HA4127", guest.Origin,
                $"the guest node {guest.Value} of resource '{resource.Id}' is not imported, because guest nodes are not supported",
                SupportChecks.InsteadOfRemoteNodes);
            written = written.Select(set => set with
            {
                Values = set.Values.Where(pair => !pair.Name.StartsWith("remote-", StringComparison.Ordinal)).ToValueList(),
            }).Where(set => !set.Values.IsEmpty).ToValueList();
        }

        return ImportedValues.Of(written, PropertyCatalog.Meta, $"{resource.Id}-meta", resource.Id, notes);
    }

    private static Primitive? PrimitiveOf(
        Primitive primitive, Dictionary<string, Template> templates, ValueList<Node> nodes, ImportNotes notes)
    {
        var whole = primitive;
        if (primitive.TemplateId is { } id)
        {
            if (!templates.TryGetValue(id, out var template))
            {
                notes.Add("HA4115", primitive.Origin, $"'{primitive.Id}' is not imported: there is no template '{id}'");
                return null;
            }

            // Fence devices cannot use templates in a configuration file, so the template is inlined.
            whole = template.Agent is { IsFencing: true }
                ? template.Complete(primitive) with { TemplateId = null }
                : primitive;
        }

        whole = whole.IsFencingDevice ? ImportedDevices.Convert(whole, notes) : whole;
        var agent = whole.Agent ?? templates[whole.TemplateId!].Agent;
        if (agent is null || !s_classes.Contains(agent.Class) || (agent.Class == "ocf") != agent.Provider is not null)
        {
            notes.Add("HA4116", primitive.Origin,
                $"'{primitive.Id}' is not imported: its agent ({agent?.ToString() ?? "none"}) is not supported");
            return null;
        }

        if (SupportChecks.IsRemoteConnection(agent))
        {
            // Its node has become a worker; see ImportedWorkers.
            return null;
        }

        // OpenStack's fence_compute uses unfencing to enable a compute service, and isolates nothing.
        if (StorageFencing.IsDevice(whole) && StorageFencing.NoOpAgents.Contains(agent.Type))
        {
            notes.Add("HA4116", whole.Origin,
                $"'{whole.Id}' is not imported: unfencing with its agent ({agent.Type}) is not supported");
            return null;
        }

        if (whole.IsFencingDevice)
        {
            if (ImportedDevices.WithKnownHosts(whole, nodes, notes) is not { } device)
            {
                return null;
            }

            whole = device;
        }

        return whole with
        {
            Meta = MetaOf(whole, notes),
            Attributes = default,
            Parameters = ImportedValues.Of(whole.Parameters, null, $"{whole.Id}-params", whole.Id, notes),
            Utilization = whole.IsFencingDevice
                ? default
                : ImportedValues.Of(whole.Utilization, null, $"{whole.Id}-utilization", whole.Id, notes),
            Operations = OperationsOf(whole.Id, whole.Operations, notes),
        };
    }

    private static Template TemplateOf(Template template, ImportNotes notes) => template with
    {
        Meta = MetaOf(template, notes),
        Attributes = default,
        Parameters = ImportedValues.Of(template.Parameters, null, $"{template.Id}-params", template.Id, notes),
        Utilization = ImportedValues.Of(
            template.Utilization, null, $"{template.Id}-utilization", template.Id, notes),
        Operations = OperationsOf(template.Id, template.Operations, notes),
    };

    private static ValueList<OperationDefinition> OperationsOf(
        string owner, ValueList<OperationDefinition> operations, ImportNotes notes)
    {
        var kept = new List<OperationDefinition>();
        foreach (var operation in operations)
        {
            var isAgain = kept.Exists(one => one.Name == operation.Name && one.Interval == operation.Interval);
            var isKnown = ResourceReader.Actions.Contains(operation.Name);
            if (!isKnown && operation is { Name: "methods" or "usage" or "help" or "restart", Interval.Ticks: 0 })
            {
                // pcs copies these from an agent's metadata, and no cluster manager calls them.
                continue;
            }

            if (isAgain || !isKnown)
            {
                notes.Add("HA4118", operation.Origin, isAgain
                    ? $"'{owner}': a second {operation.Name} operation with the interval {HoconUnits.Show(operation.Interval)} "
                        + "is not imported; keep only one of the two, or give recurring operations different intervals"
                    : $"'{owner}': operation '{operation.Name}' is not imported because it is not a known agent action");
                continue;
            }

            var isOnly = operations.Count(one => one.Name == operation.Name) == 1;
            kept.Add(new OperationDefinition
            {
                Id = isOnly
                    ? $"{owner}-{operation.Name}"
                    : $"{owner}-{operation.Name}-{HoconUnits.Show(operation.Interval)}",
                Name = operation.Name,
                Interval = operation.Interval,
                Attributes = ImportedValues.Of(
                    WithBlocks(owner, operation, notes), PropertyCatalog.Operation, owner, operation.Origin, notes),
                Origin = operation.Origin,
            });
        }

        return kept.ToValueList();
    }

    // Merges an operation's meta and instance attribute sets into its other settings, because a configuration file has
    // one flat list of settings for each operation. Sets with a rule are dropped with a note.
    private static ValueMap<string> WithBlocks(string owner, OperationDefinition operation, ImportNotes notes)
    {
        var all = operation.Attributes;
        foreach (var set in operation.Meta.Concat(operation.Parameters))
        {
            notes.AddIf(set.Rule is not null, "HA4119", set.Origin,
                $"'{owner}': the attribute set '{set.Id}' of {operation.Name} is not imported because rules are not supported in operations");
            foreach (var pair in set.Rule is null ? set.Values : default)
            {
                if (pair.Value is not null && !all.ContainsKey(pair.Name))
                {
                    all = all.SetItem(pair.Name, pair.Value);
                }
            }
        }

        return all;
    }
}
