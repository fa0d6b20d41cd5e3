using System.IO.Enumeration;
using Ha.Actors.Membership;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Health.Sources;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Layout;
using Ha.Policy.Live;
using Ha.Resources.Agents.Vip.Bgp;
using static Ha.InformationBase.Records.RecordKind;

namespace Ha.Health.Records;

/// <summary>Lists the cluster options and node attributes that hold internal state. Pacemaker's tools, the export,
/// attribute alerts and <c>ha records</c> consult it.</summary>
/// <remarks>Promotion scores, <c>readable-*</c>, fail counts and <c>standby</c> are public, and so are not
/// records.</remarks>
internal static class RecordRegistry
{
    private static readonly string[] s_databaseAttributes =
    [
        "position", "question", "note", "takeover", DatabaseNames.Primary, DatabaseNames.Lag, DatabaseNames.RejectedBy,
        DatabaseNames.RestartPending, DatabaseNames.Kept, DatabaseNames.Request, DatabaseNames.PurgeRequest,
        DatabaseNames.Unready, DatabaseNames.Progress, DatabaseNames.Upstream, DatabaseNames.LagBytes,
        DatabaseNames.Change, DatabaseNames.RestartHelps,
    ];

    private static readonly string[] s_mariadbAttributes =
        ["lineage", "held", "copy-wanted", "copy-given", "domains", "clone-wanted", "clone-answered", "replica", "point"];

    /// <summary>All kinds. The first one that matches a name counts.</summary>
    public static IReadOnlyList<RecordKind> Kinds { get; } =
    [
        .. RecordKeys.Kinds,
        .. AttributeKeys.Kinds,
        Option(MemberList.Option, "the membership", Permanent, MemberList.Parse) with { AffectsPlans = true },
        Option(PatchLock.Option, "'ha node patch'", "until the patch ends", PatchLock.Parse) with { AffectsPlans = true },
        Option(FeatureLevels.Option, "the coordinator", Permanent, text => FeatureLevels.Parse(text)),
        Option(ClockCorrection.Option, "'ha cluster sync-clock'", Permanent, text => ClockCorrection.Parse(text)) with { AffectsPlans = true },
        Option(AdminEpoch.Option, "'ha takeover'", Permanent, text => AdminEpoch.Parse(text)),
        Option(CibLayout.Option, "cibadmin and 'ha takeover'", Permanent) with { IsReadable = CibLayout.IsReadable },
        Option(NewResources.Option, "the scheduler", "until the new resources have run") with { AffectsPlans = true },
        Option(WebRecords.TokenPrefix + "*", "'ha token'", Permanent),
        Option(OptionSets.Prefix + "*", "crm_attribute", Permanent) with { IsWritable = true },
        .. Attributes("alerts", CibChange.AlertCursorAttribute),
        .. Attributes("the web UI", WebRecords.UrlAttribute),
        .. Attributes("'ha cluster leave'", ShutdownRules.LeavingAttribute),
        .. Attributes("'ha storage prepare'", DrbdNames.FirstPrefix + "*"),
        .. Attributes("a load balancer", "#balancer-*", "#replying-*"),
        .. Attributes("a virtual IP", "vip-note-*", "virtual-router-*"),
        .. Attributes("fencing", WatchdogPromise.Attribute, UnfencingReport.Attribute, LateFencing.Attribute),
        .. Attributes("the scheduler", FormerOrders.Attribute),
        .. Attributes("the scheduler", DampenedValues.Prefix + "*", "last-failure-*#streak*").Select(kind => kind with { IsWritable = true }),
        .. Attributes("the scheduler", ShutdownLocks.Attribute).Select(kind => kind with { Lifetime = "until the node returns" }),
        .. Attributes("a load balancer", "#director-*"),
        .. Attributes("the daemon", ClockConditions.Attribute),
        .. Attributes("a procedure", RestartRequests.NodePrefix + "*"),
        .. Attributes("a database agent", SwitchoverAnswer.Prefix + "*", Finding.Prefix + "*"),
        .. Attributes(
            "a virtual IP", RoutedAddressRules.SessionAttribute, RoutedAddressRules.OutageAttribute,
            "#vip-unexported-*"),
        .. DatabaseNames.AgentTypes.SelectMany(OfDatabase),
        Option(JsonRecords.Prefix + "*", "a later release", Permanent),
    ];

    /// <summary>Returns the kind of a record, or null if the name is not that of a record.</summary>
    public static RecordKind? Find(RecordScope scope, string name) => Kinds.FirstOrDefault(kind =>
        kind.Scope == scope && name.StartsWith(kind.Pattern[0])
        && FileSystemName.MatchesSimpleExpression(kind.Pattern, name, ignoreCase: false));

    /// <summary>Returns the records in cluster options.</summary>
    public static IEnumerable<StoredRecord> OfCluster(Configuration configuration) =>
        In(RecordScope.Cluster, "", configuration.Properties);

    /// <summary>Returns all records.</summary>
    public static IEnumerable<StoredRecord> Of(Cib cib) =>
    [
        .. OfCluster(cib.Configuration),
        .. cib.Configuration.Nodes.SelectMany(node => In(RecordScope.Node, node.Name, node.Attributes)),
        .. cib.Status.Nodes.SelectMany(node => In(RecordScope.Node, node.Name, node.Attributes)),
    ];

    /// <summary>Returns the kind of record that a change writes, or null if it writes none.</summary>
    /// <remarks>An OCF agent may name its attributes after its resource, as in <c>redis-primary-status</c>. Such a name
    /// is a record only if a built-in agent runs the resource that it ends with.</remarks>
    public static RecordKind? WrittenBy(Cib cib, CibChange change)
    {
        var (kind, name) = change switch
        {
            CibChange.SetProperty set => (Find(RecordScope.Cluster, set.Name), set.Name),
            CibChange.SetAttribute set => (Find(RecordScope.Node, set.Name), set.Name),
            _ => (null, ""),
        };
        return kind is not null && IsNamedAfterResource(kind) && !HasResource(cib, kind, name) ? null : kind;
    }

    /// <summary>Returns the CIB without the cluster-wide records that no plan depends on.</summary>
    public static Cib ForExport(Cib cib) => cib with
    {
        Configuration = cib.Configuration with
        {
            Properties = Without(
                cib.Configuration.Properties, name => Find(RecordScope.Cluster, name) is { AffectsPlans: false }),
        },
    };

    /// <summary>True if a node attribute is a record.</summary>
    public static bool IsNodeRecord(Cib cib, string name) =>
        WrittenBy(cib, new CibChange.SetAttribute("", name, "", IsPermanent: false, "")) is not null;

    /// <summary>Returns the CIB without any records.</summary>
    public static Cib WithoutRecords(Cib cib)
    {
        bool IsRecord(string name) => IsNodeRecord(cib, name);
        return cib with
        {
            Configuration = cib.Configuration with
            {
                Properties = Without(cib.Configuration.Properties, name => Find(RecordScope.Cluster, name) is not null),
                Nodes = [.. cib.Configuration.Nodes.Select(
                    node => node with { Attributes = Without(node.Attributes, IsRecord) })],
            },
            Status = cib.Status with
            {
                Nodes = [.. cib.Status.Nodes.Select(
                    node => node with { Attributes = Without(node.Attributes, IsRecord) })],
            },
        };
    }

    private static bool IsNamedAfterResource(RecordKind kind) =>
        kind is { Scope: RecordScope.Node, Pattern: [not '#', .., '-', '*'] };

    private static bool HasResource(Cib cib, RecordKind kind, string name) =>
        cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Any(one =>
            kind.Pattern[..^1] + one.Id == name && cib.Configuration.WithTemplate(one).Agent is { Class: "ha" });

    private static ValueList<AttributeSet> Without(ValueList<AttributeSet> sets, Func<string, bool> isLeftOut) => sets
        .Where(set => set.Values.IsEmpty || !set.Values.All(pair => isLeftOut(pair.Name)))
        .Select(set => set with { Values = set.Values.Where(pair => !isLeftOut(pair.Name)).ToValueList() })
        .ToValueList();

    private static IEnumerable<StoredRecord> In(RecordScope scope, string node, ValueList<AttributeSet> sets) =>
        from pair in sets.SelectMany(set => set.Values)
        let kind = Find(scope, pair.Name)
        where kind is not null && pair.Value is { Length: > 0 }
        select new StoredRecord(kind, node, pair.Name, pair.Value!);

    private static IEnumerable<RecordKind> OfDatabase(string type)
    {
        var owner = $"the agent ha:{type}";
        string PatternOf(string word) => DatabaseNames.Of(type, word, "*");
        string[] own = type switch { "mariadb" => s_mariadbAttributes, "redis" => ["joins"], _ => [] };
        return
        [
            Option(PatternOf(DatabaseNames.Record), owner, Permanent) with
            {
                IsReadable = text => SyncRecord.TryParse(text, out _),
            },
            Option($"{type}-{DatabaseNames.AcceptLoss}*", owner, Permanent) with { IsWritable = true },
            .. DatabaseRecords.Words.Select(word => Option(PatternOf(word), owner, Permanent)),
            .. Attributes(owner, s_databaseAttributes.Concat(own).Select(PatternOf)),
        ];
    }

    private static IEnumerable<RecordKind> Attributes(string owner, params IEnumerable<string> patterns) =>
        patterns.Select(pattern => Attribute(owner, pattern));
}
