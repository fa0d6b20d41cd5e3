using System.Globalization;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Facts;

/// <summary>A resource of one of the built-in database agents, and the state that its instances publish.</summary>
/// <param name="Id">The ID of the primitive.</param>
/// <param name="CloneId">The ID of the clone that contains it.</param>
/// <param name="Type">The agent's name without its class.</param>
internal sealed record DatabaseView(Cib Cib, string Id, string CloneId, string Type)
{
    private const int MaxSwitchoverLagSeconds = 5;

    private static readonly string[] s_marks = [DatabaseNames.NoPromote, DatabaseNames.NoSync, DatabaseNames.NoReads];

    /// <summary>The committed sync record; null before the first promotion.</summary>
    public SyncRecord? Record =>
        SyncRecord.TryParse(Cib.Configuration.Property(NameOf(DatabaseNames.Record)), out var record) ? record : null;

    /// <summary>The node whose server runs as the primary; null if there is none.</summary>
    public string? Primary => Record?.Primary is { } node && Published(node, DatabaseNames.Primary) is not null
        && ActivityOn(node) == Activity.Promoted ? node : null;

    /// <summary>The changed parameters that servers do not run with yet.</summary>
    public List<PendingParameter> PendingParameters =>
        PendingParameter.Parse(Cib.Configuration.Property(NameOf(DatabaseNames.Parameters)));

    /// <summary>True if this cluster follows another one, and so has no primary.</summary>
    public bool IsStandbySite => SiteRules.IsStandby(SiteRole);

    /// <summary>One of the roles of <see cref="SiteRules"/>; empty if the site has never changed its role.</summary>
    public string SiteRole => Cib.Configuration.Property(NameOf(DatabaseNames.Site)) ?? "";

    /// <summary>See <see cref="SiteRules.Replaced"/>.</summary>
    public bool IsReplaced => SiteRole == SiteRules.Replaced;

    public bool HasUpstream => Parameter("upstream") is [_, ..];

    /// <summary>The node of the primary, or of a standby site's leader.</summary>
    public string? PromotedNode => Cib.Status.Nodes.FirstOrDefault(
        one => one.IsMember == true && ActivityOn(one.Name) == Activity.Promoted)?.Name;

    /// <summary>The state of the other site. It counts as a primary if any node sees it so.</summary>
    public UpstreamState Upstream => Cib.Status.Nodes
        .Select(node => Enum.TryParse<UpstreamState>(Published(node.Name, DatabaseNames.Upstream), out var seen)
            ? seen : default)
        .DefaultIfEmpty().MaxBy(state => (state == UpstreamState.Primary, state));

    /// <summary>Returns all database resources of the configuration.</summary>
    public static IEnumerable<DatabaseView> All(Cib cib) =>
        from top in cib.Configuration.Resources
        from primitive in ResourceTree.Of(top).OfType<Primitive>()
        let agent = primitive.Agent ?? cib.Configuration.TemplateOf(primitive)?.Agent
        where agent is { Class: "ha" } && DatabaseNames.AgentTypes.Contains(agent.Type)
        select new DatabaseView(cib, primitive.Id, top.Id, agent.Type);

    /// <summary>Returns the database with the given primitive or clone ID, or null if there is none.</summary>
    public static DatabaseView? Find(Cib cib, string id) =>
        All(cib).FirstOrDefault(database => database.Id == id || database.CloneId == id);

    /// <summary>Returns the full name of one of the database's attributes or options.</summary>
    public string NameOf(string word) => DatabaseNames.Of(Type, word, Id);

    /// <summary>Returns an attribute that a member's agent has published, or null if it is not set.</summary>
    public string? Published(string node, string word) => Attribute(node, NameOf(word));

    public Finding? FindingOn(string node) => Finding.Parse(Attribute(node, Finding.Prefix + Id));

    /// <summary>True if clients may read from the node's replica.</summary>
    public bool IsReadable(string node) => Attribute(node, DatabaseNames.Readable(Id)) is not null && !IsReplaced;

    /// <summary>Returns a server for each member that runs the database or keeps replaced data.</summary>
    public IEnumerable<DatabaseReply> Servers() => Cib.Status.Nodes.Where(state => state.IsMember == true)
        .Select(state => state.Name).Order(StringComparer.Ordinal).Select(ServerOn)
        .Where(server => server.Role != "stopped" || server.Kept.Count > 0);

    /// <summary>True if the resource has a fail count on the node, by default for any operation.</summary>
    public bool HasFailedOn(string node, string operation = "") =>
        FailCounts.Of(Cib).Any(one =>
            one.Node == node && one.Resource == Id && one.Operation.StartsWith(operation, StringComparison.Ordinal));

    /// <summary>Returns a node's promotion score; 0 if it has none.</summary>
    public int ScoreOn(string node) =>
        int.TryParse(Attribute(node, $"master-{Id}"), CultureInfo.InvariantCulture, out var score) ? score : 0;

    /// <summary>True if the primary cannot open a replication connection to the node.</summary>
    public bool RejectsPrimary(string node) =>
        Primary is { } primary && Published(primary, DatabaseNames.RejectedBy)?.Split(' ').Contains(node) == true;

    /// <summary>Returns why the primary cannot be moved to a node now, or null if it can.</summary>
    public string? WhyNotPromotable(string node)
    {
        var score = ScoreOn(node);
        return Primary is null || Primary == node ? null
            : RejectsPrimary(node)
                ? $"{node} rejects replication connections from {Primary}, so writes could be blocked after a switchover"
            : Published(Primary, DatabaseNames.Unready) is { } cause ? $"{Primary} could not return as a replica, because {cause}"
            : Published(node, DatabaseNames.Unready) is { } why ? $"{node} is not ready, because {why}"
            : score > 0 ? ServerOn(node).LagSeconds is >= MaxSwitchoverLagSeconds and var lag
                ? $"the replica on {node} is {lag} s behind, and writes would be blocked until it has caught up" : null
            : score == PromotionScoreRules.Excluded ? $"{node} was excluded from promotion with 'ha db mark' (it is marked {ExcludingMarks(node)})"
            : $"the database server on {node} is not ready to be promoted";
    }

    /// <summary>Returns why no replica can take over without blocking writes for long, or null. A database without a
    /// replica that could catch up gives null.</summary>
    public string? WhyLagging() =>
        Servers().Where(server => server.Role == "replica").ToList() is var replicas
        && replicas.Exists(server => server.LagSeconds >= MaxSwitchoverLagSeconds || RejectsPrimary(server.Node)
            || Published(server.Node, DatabaseNames.Unready) is not null)
        && replicas.TrueForAll(server => WhyNotPromotable(server.Node) is not null)
            ? string.Join("; ", replicas.Select(server => WhyNotPromotable(server.Node))) : null;

    /// <summary>True if too few synchronous replicas would remain for commits if the node were marked no-sync. Redis
    /// keeps a marked replica synchronous.</summary>
    public bool NeedsSynchronous(string node) => Type != "redis" && Record is { } record
        && Servers().Where(server => server.Role == "replica" && !IsMarked(server.Node, DatabaseNames.NoSync))
            .Select(server => server.Node).ToList() is var eligible
        && eligible.Contains(node) && eligible.Count <= record.Needed;

    /// <summary>True if the node's replica acknowledges commits, and they would be blocked without it.</summary>
    public bool WaitsFor(string node) => !ContinuesAlone
        && Servers().Where(server => server.Synchronous).Select(server => server.Node).ToList() is var synchronous
        && synchronous.Contains(node) && synchronous.Count <= Record?.Needed;

    /// <summary>Returns the databases whose writes would be blocked while the node is drained, because too few replicas
    /// would remain.</summary>
    public static List<string> BlockedWithout(Cib cib, string node) =>
    [
        .. from database in All(cib)
           let running = database.Servers().Where(server => server.Role is "primary" or "replica").ToList()
           where running.Count > 1 && running.Exists(server => server.Node == node)
               && running.Count - 1 == database.Record?.Needed && !database.ContinuesAlone
           select database.Id,
    ];

    /// <summary>Returns a parameter of the resource, or null if it is not set.</summary>
    public string? Parameter(string name) => Parameters.FindFirst(name)?.Value;

    /// <summary>The parameters of the resource and its template.</summary>
    public ValueList<AttributeSet> Parameters => Cib.Configuration.Resources.SelectMany(ResourceTree.Of)
        .OfType<Primitive>().Where(one => one.Id == Id).Select(one => Cib.Configuration.WithTemplate(one).Parameters)
        .FirstOrDefault();

    /// <summary>True if the primary stops waiting for replicas that are gone.</summary>
    public bool ContinuesAlone => Parameter(AgentDefaults.WhenAlone) is [_, ..] value
        ? value == "go-on" : AgentDefaults.IsPairOrSingle(Cib.Configuration, Id);

    private DatabaseReply ServerOn(string node)
    {
        var role = ActivityOn(node) switch
        {
            // Without its daemon, a node's last published state may be out of date.
            not Activity.Stopped when Cib.Status.Find(node) is { IsProcessUp: false } => "unknown",
            Activity.Promoted when IsStandbySite && Primary is null => "replica",
            Activity.Promoted => "primary",
            Activity.Started => "replica",
            Activity.Stopped => "stopped",
            _ => "unknown",
        };
        var isReplica = role == "replica";
        int? lag = isReplica
            && int.TryParse(Published(node, DatabaseNames.Lag), CultureInfo.InvariantCulture, out var seconds)
            ? seconds : null;
        return new DatabaseReply(
            Id, node, role,
            Synchronous: lag is not null && Record is { Needed: > 0 } record && record.SyncStandbys.Contains(node),
            Readable: isReplica && IsReadable(node),
            lag,
            Published(node, DatabaseNames.RestartPending) ?? "", Published(node, DatabaseNames.Kept)?.Split(", ") ?? [])
        {
            Marks = s_marks.Where(mark => IsMarked(node, mark)).Select(mark => mark["db-".Length..]).ToList()
                is [_, ..] marks ? marks : null,
            Request = Published(node, DatabaseNames.Request),
            Progress = Published(node, DatabaseNames.Progress),
            NotReady = isReplica ? Published(node, DatabaseNames.Unready) : null,
            Upstream = IsStandbySite && !IsReplaced ? Parameter("upstream") : null,
        };
    }

    // The agent's score can outlast a mark for a moment.
    private string ExcludingMarks(string node) =>
        ServerOn(node).Marks?.Where(mark => mark is "no-promote" or "no-sync").ToList() is [_, ..] marks
            ? string.Join(" and ", marks) : "no-promote or no-sync";

    private bool IsMarked(string node, string mark) => BooleanText.IsTrue(
        Cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Attributes.EffectiveValue(mark));

    private Activity ActivityOn(string node) => Cib.Status.Find(node)?.History
        .Where(history => InstanceId.ResourceOf(history.ResourceId) == Id).Select(ActivityChecks.Of)
        .DefaultIfEmpty(Activity.Stopped).Max() ?? Activity.Stopped;

    private string? Attribute(string node, string name) => Cib.Status.Find(node) is { IsMember: true } state
        ? state.Attributes.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == name).Value : null;
}
