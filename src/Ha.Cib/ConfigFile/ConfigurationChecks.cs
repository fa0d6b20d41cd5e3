using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Validates a configuration as a whole: IDs are unique, references resolve, order constraints have no cycles,
/// and every node can be fenced.</summary>
internal static class ConfigurationChecks
{
    public static void Check(Configuration configuration, ReadContext context, MemberList? members)
    {
        var diagnostics = context.Diagnostics;
        var ids = Ids(configuration).ToList();
        var constraints = configuration.Constraints.Select(constraint => (constraint.Id, constraint.Origin));
        CheckUnique(ids.Concat(configuration.Tags.Select(tag => (tag.Id, tag.Origin))), diagnostics);
        CheckUnique(constraints, diagnostics);
        CheckReferences(configuration, ids.Select(item => item.Id), members, context);
        CheckNodes(configuration, diagnostics);
        OrderLoopChecks.Check(configuration, diagnostics);
        CheckFencing(configuration, diagnostics);
        ExposureChecks.Check(configuration, diagnostics);
        SiteChecks.Check(configuration, diagnostics);
        CheckShutdownLock(configuration, diagnostics);
        LostAfterChecks.Check(configuration, diagnostics);
        ThirdPartyChecks.Check(configuration, diagnostics);
        UnfencedPairChecks.Check(configuration, diagnostics);
        StoreWitnessChecks.Check(configuration, diagnostics);
        if (OptionKeys.TimeZone.Find(configuration) is { Value: { } zone } option
            && ClusterTimeZone.Find(zone) is null)
        {
            diagnostics.Error(
                "HA2011", PlaceOf(option.Origin), $"the time zone '{zone}' is unknown on this host",
                "use a name from 'timedatectl list-timezones', and install tzdata on all nodes");
        }
    }

    private static void CheckShutdownLock(Configuration configuration, DiagnosticList diagnostics)
    {
        if (OptionKeys.ShutdownLock.Find(configuration) is not { } option || !BooleanText.IsTrue(option.Value))
        {
            return;
        }

        // A resource with a mandatory colocation is never locked, but one that only prefers the primary's node is.
        var locked =
            from colocation in configuration.Constraints.OfType<ColocationConstraint>()
            where Score.TryParse(colocation.Score ?? "", out var score) && score.Value > 0
            let tops = ConstraintContent.NamesIn(colocation)
                .Select(name => ResourceIndex.PathTo(configuration, name) is [.., var top] ? top : null).ToList()
            from clone in tops.Where(top => top is Clone { IsPromotable: true })
            from other in tops.Where(top => top is Primitive or Group)
            where !ServiceSet.FollowsPromotable(configuration, other.Id)
            select (clone.Id, Other: other.Id);
        foreach (var (clone, other) in locked.Distinct())
        {
            diagnostics.Warning(
                "HA2212", PlaceOf(option.Origin),
                $"when the primary's node shuts down, {clone} is promoted elsewhere, but shutdown-lock keeps {other} stopped",
                $"colocate {other} on the same node with the score INFINITY, or drain the primary's node before you shut it down");
        }
    }

    private static void CheckUnique(IEnumerable<(string Id, Origin Origin)> ids, DiagnosticList diagnostics)
    {
        foreach (var twice in ids.GroupBy(item => item.Id, StringComparer.Ordinal).Where(group => group.Count() > 1))
        {
            diagnostics.Error(
                "HA2030", PlaceOf(twice.Last().Origin), $"the id '{twice.Key}' is used twice", "give one of the two definitions a different id",
                new RelatedPlace(PlaceOf(twice.First().Origin), "first used here"));
        }
    }

    private static void CheckReferences(
        Configuration configuration, IEnumerable<string> ids, MemberList? members, ReadContext context)
    {
        // A learner enters the configuration when it joins, but its fence device must be configured before that.
        var nodes = configuration.Nodes.Select(node => node.Name)
            .Concat((members?.Members ?? []).Where(member => member.IsLearner).Select(member => member.Name));
        var devices = configuration.Resources.OfType<Primitive>().Where(primitive => primitive.IsFencingDevice)
            .Select(primitive => primitive.Id);
        var known = new Dictionary<NameKind, (string Word, HashSet<string> Names)>
        {
            [NameKind.Node] = ("node", NamesOf(nodes)),
            [NameKind.Resource] = ("resource", NamesOf(ids.Concat(configuration.Tags.Select(tag => tag.Id)))),
            [NameKind.Device] = ("fence device", NamesOf(devices)),
            [NameKind.Template] = ("template", NamesOf(configuration.Templates.Select(template => template.Id))),
        };

        // A file without nodes gets them from the cluster, so node names can be checked only there.
        foreach (var reference in context.References.Where(
            one => one.Kind != NameKind.Node || !configuration.Nodes.IsEmpty))
        {
            var (word, names) = known[reference.Kind];
            if (!names.Contains(reference.Name))
            {
                context.Diagnostics.Error(
                    "HA2022", reference.At, $"{reference.Path}: there is no {word} '{reference.Name}'",
                    context.Diagnostics.Suggest(reference.Name, names), length: Math.Max(1, reference.Name.Length));
            }
        }
    }

    private static void CheckNodes(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var same in configuration.Nodes.GroupBy(node => node.Id, StringComparer.Ordinal)
            .Where(group => group.Count() > 1))
        {
            diagnostics.Error(
                "HA2031", PlaceOf(same.Last().Origin), $"two nodes have the id {same.Key}", "give each node a unique id");
        }

        foreach (var node in configuration.Nodes.Where(node => node.Votes is < 0 or > 255))
        {
            diagnostics.Error(
                "HA2032", PlaceOf(node.Origin), $"node '{node.Name}' has {node.Votes} votes", "use a number from 0 to 255");
        }

        var addresses = configuration.Nodes.SelectMany(node => node.Addresses.Select(address => (node, address)));
        foreach (var (node, address) in addresses.Where(pair => pair.address.Contains('/', StringComparison.Ordinal)))
        {
            // Not an error, because earlier releases accepted such a file.
            diagnostics.Warning(
                "HA2199", PlaceOf(node.Origin), $"{address} is not a valid address for node '{node.Name}', because it has a prefix length",
                $"write {address.Split('/')[0]}");
        }

        foreach (var same in addresses.GroupBy(pair => pair.address, StringComparer.Ordinal)
            .Where(group => group.Count() > 1))
        {
            diagnostics.Error(
                "HA2037", PlaceOf(same.Last().node.Origin), $"the node address {same.Key} is listed more than once",
                "give each node its own addresses, and list each address only once");
        }

        if (configuration.Nodes.Select(node => node.Addresses.Count).Distinct().Count() > 1)
        {
            var least = configuration.Nodes.MinBy(node => node.Addresses.Count)!;
            diagnostics.Error(
                "HA2038", PlaceOf(least.Origin), $"node '{least.Name}' has fewer addresses than other nodes",
                "give every node one address for each cluster network");
        }

        if (configuration.Nodes.Count is not (0 or 2)
            && BooleanText.Parse(configuration.Quorum.GetValueOrDefault("two-node") ?? "no") == true)
        {
            var at = PlaceOf(configuration.Nodes[^1].Origin);
            diagnostics.Error(
                "HA2039", at, $"quorum.two-node requires exactly 2 nodes, but the configuration has {configuration.Nodes.Count}",
                    "remove two-node");
        }
    }

    private static void CheckFencing(Configuration configuration, DiagnosticList diagnostics)
    {
        var devices = configuration.Resources.OfType<Primitive>()
            .Where(primitive => primitive.IsFencingDevice).ToList();
        var off = OptionKeys.FencingEnabled.Find(configuration) ?? default;
        if (BooleanText.IsFalse(off.Value))
        {
            diagnostics.Warning(
                "HA2105", PlaceOf(off.Origin), "fencing is disabled, so a network partition can cause split brain and corrupt data",
                "configure a fence device, and remove the setting fencing-enabled = false");
            return;
        }

        if (WatchdogOptionChecks.Check(configuration, diagnostics))
        {
            return;
        }

        if (devices.Count == 0)
        {
            if (configuration.Resources.Count > 0)
            {
                diagnostics.Warning(
                    "HA2106", PlaceOf(configuration.Resources[0].Origin),
                    "no fence device is configured, so the resources of a failed node cannot fail over automatically",
                    "add a device with fencing { NAME { agent = fence_..., targets = [...] } }, where targets lists the nodes that it can fence");
            }

            return;
        }

        // A device without a host list reports at run time which nodes it can fence. If there is such a device, the
        // file alone does not show whether every node can be fenced.
        var lists = devices.Select(TargetsOf).ToList();
        if (lists.Exists(targets => targets.Count == 0))
        {
            return;
        }

        var covered = lists.SelectMany(targets => targets).ToHashSet(StringComparer.Ordinal);
        foreach (var node in Witnesses.OtherNodes(configuration).Where(node => !covered.Contains(node.Name)))
        {
            // A node that comes from the cluster has no place in the file.
            diagnostics.Warning(
                "HA2108", PlaceOf(node.Origin.File is null or "" ? devices[0].Origin : node.Origin),
                $"no fence device can fence node '{node.Name}', so its resources cannot fail over automatically",
                "add the node to a fence device's 'targets' list (the nodes that the device can fence)");
        }
    }

    private static List<string> TargetsOf(Primitive device) =>
    [
        .. device.Parameters.SelectMany(set => set.Values).SelectMany(pair => pair.Name switch
        {
            "pcmk_host_list" => (pair.Value ?? "").Split([' ', ',', ';'], StringSplitOptions.RemoveEmptyEntries),
            "pcmk_host_map" => HostMap.Read(pair.Value ?? "").Select(entry => entry.Key),
            _ => [],
        }),
    ];

    private static HashSet<string> NamesOf(IEnumerable<string> names) => names.ToHashSet(StringComparer.Ordinal);

    private static IEnumerable<(string Id, Origin Origin)> Ids(Configuration configuration) =>
        configuration.Resources.SelectMany(WithMembers)
            .Concat(configuration.Templates.Select(template => (template.Id, template.Origin)));

    private static IEnumerable<(string Id, Origin Origin)> WithMembers(Resource resource) => resource switch
    {
        Group group => group.Members.Select(member => (member.Id, member.Origin)).Prepend((group.Id, group.Origin)),
        Clone clone => WithMembers(clone.Child).Prepend((clone.Id, clone.Origin)),
        _ => [(resource.Id, resource.Origin)],
    };

    private static Position PlaceOf(Origin origin) => new(origin.File ?? "", origin.Line, origin.Column);
}
