using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>The mutable working state that all stages of one scheduler run share. It is internal to the run: callers
/// receive only an immutable <see cref="TransitionGraph"/> and report.</summary>
internal sealed class PolicyRun
{
    private readonly Dictionary<string, PolicyResource> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PolicyNode> _nodeByName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PolicyNode> _nodeById = new(StringComparer.Ordinal);

    private int _lastTraversalId;
    private Dictionary<string, PolicyResource>? _byHistory;
    private Dictionary<string, List<string>>? _templateUsers;

    public required Cib Cib { get; init; }

    /// <summary>The current Unix time in seconds.</summary>
    public required long Now { get; init; }

    /// <summary>The seconds to add to a time of the cluster clock for the calendar time.</summary>
    public long CorrectionSeconds { get; init; }

    /// <summary>The offset from UTC of the time that rules use.</summary>
    public TimeSpan LocalOffset { get; init; }

    /// <summary>The input for rules that depend only on the time.</summary>
    public Rules.RuleInput RuleInput =>
        new() { Now = Now, CorrectionSeconds = CorrectionSeconds, LocalOffset = LocalOffset };

    public PolicyOptions Options { get; set; } = PolicyOptions.Defaults;

    /// <summary>True when planning for a running cluster, which replans while operations are in progress. Those
    /// operations appear in the graph so that other actions wait for them. Pacemaker's scheduler, in contrast, runs
    /// only when no action is in progress.</summary>
    public bool IsLive { get; init; }

    /// <summary>Returns the stickiness of a resource that sets none.</summary>
    public Func<string, int> DefaultStickiness =>
        field ??= IsLive ? AgentDefaults.StickinessOf(Cib.Configuration) : static _ => 0;

    /// <summary>The <see cref="TransitionGraph.AssignmentOrder"/> to keep; empty to compute a new one.</summary>
    public ValueList<string> KeptOrder { get; set; }

    /// <summary>The node and Unix time of the next attempt, for the resources that are banned everywhere.</summary>
    public Dictionary<string, (string Node, long At)> NextAttempts { get; } = new(StringComparer.Ordinal);

    /// <summary>All nodes, including remote and guest nodes, by <see cref="PolicyNode.Index"/>. The list is complete
    /// before any score table is created.</summary>
    public List<PolicyNode> Nodes { get; } = [];

    /// <summary>The top-level resources in assignment order: by priority, then in configuration order.</summary>
    public List<PolicyResource> Resources { get; } = [];

    public List<PolicyAction> Actions { get; } = [];

    /// <summary>The actions that belong to no resource, by their unique key.</summary>
    public Dictionary<string, PolicyAction> ActionsWithoutResource { get; } = new(StringComparer.Ordinal);

    public List<PolicyOrder> Orders { get; } = [];

    public List<PolicyColocation> Colocations { get; } = [];

    public List<PolicyLocation> Locations { get; } = [];

    /// <summary>The failed operations, as listed by <c>crm_simulate</c> and <c>ha status</c>.</summary>
    public List<FailedOperation> Failures { get; } = [];

    /// <summary>The fail counts to clear, with the reasons. Clearing the fail count of a remote connection may have to
    /// wait until its node is fenced.</summary>
    public List<ExpiredFailCount> ExpiredFailCounts { get; } = [];

    /// <summary>The operation histories to delete because a shutdown lock has ended.</summary>
    public List<(PolicyResource Resource, PolicyNode Node)> ExpiredLocks { get; } = [];

    /// <summary>Failed recurring operations whose failure has expired, so they must be rescheduled.</summary>
    public HashSet<HistoryEntry> ExpiredRecurring { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The recurring operations that are active according to the history.</summary>
    public List<(PolicyResource Resource, PolicyNode Node, HistoryEntry Entry)> ActiveRecurring { get; } = [];

    /// <summary>History entries whose parameters depend on placement, so their digests are compared after resources are
    /// assigned.</summary>
    public List<(PolicyResource Resource, PolicyNode Node, HistoryEntry Entry)> DeferredChecks { get; } = [];

    /// <summary>The history entries of failed operations whose parameters depend on placement. They are checked for
    /// changed parameters after resources are assigned.</summary>
    public List<(PolicyResource Resource, PolicyNode Node, HistoryEntry Entry)> DeferredFailures { get; } = [];

    /// <summary>The earliest Unix time at which the result can change without a CIB change; null for never.</summary>
    public long? RecheckAt { get; private set; }

    /// <summary>The resources whose migration is in a cycle with the actions of what they depend on. Known once the
    /// graph has been selected.</summary>
    public HashSet<string> UnsafeMigrations { get; } = new(StringComparer.Ordinal);

    /// <summary>Warnings about the configuration.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The score lines in <c>crm_simulate</c> format, in the order produced; null if they were not
    /// requested.</summary>
    public List<string>? ScoreLines { get; init; }

    /// <summary>The score contributions and causes for <c>ha why</c>; null if they were not requested.</summary>
    public List<Reason>? Reasons { get; init; }

    /// <summary>The contributions to promotion scores, which affect promotion but not placement; null if they were not
    /// requested.</summary>
    public List<Reason>? PromotionReasons { get; init; }

    /// <summary>How many times a resource's node scores have been merged into those of a colocated resource.
    /// <see cref="MergeLimit"/> caps this count, because it grows exponentially with densely colocated
    /// resources.</summary>
    public int MergeCount { get; set; }

    public int MergeLimit { get; set; } = int.MaxValue;

    /// <summary>Returns a new ID for a traversal of the action graph. The traversal stores the ID in each action that
    /// it visits, so that it visits no action twice.</summary>
    public int NextTraversalId() => ++_lastTraversalId;

    // ---- state shared between stages

    /// <summary>True if the CIB reports quorum.</summary>
    public bool HasQuorum { get; set; }

    public PolicyNode? Coordinator { get; set; }

    /// <summary>True if a fence device is configured.</summary>
    public bool HasFencingDevice { get; set; }

    /// <summary>True if the cluster uses unfencing.</summary>
    public bool HasUnfencing { get; set; }

    /// <summary>True if any top-level resource is managed.</summary>
    public bool HasManagedResource { get; set; }

    public bool HasRemoteNodes { get; set; }

    /// <summary>Returns true if the node can be fenced. See <see cref="FencingRules"/>.</summary>
    public bool CanFence(PolicyNode node) => FencingRules.CanFence(this, node);

    /// <summary>The IDs of remote connections that were removed from the configuration. Their nodes are kept while the
    /// connections still have operation history.</summary>
    public List<string> FormerConnections { get; } = [];

    /// <summary>The number of disabled resource instances, shown in the <c>crm_simulate</c> output.</summary>
    public int DisabledCount { get; set; }

    public int BlockedCount { get; set; }

    public int InstanceCount { get; set; }

    public PolicyResource? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Registers a resource or instance under its ID. Children must be registered separately.</summary>
    public void Register(PolicyResource resource) => _byId[resource.Id] = resource;

    public void Unregister(PolicyResource resource) => _byId.Remove(resource.Id);

    /// <summary>Returns the first resource or instance with this history ID; null if there is none.</summary>
    public PolicyResource? FindByHistory(string id)
    {
        if (_byHistory is null)
        {
            _byHistory = new Dictionary<string, PolicyResource>(StringComparer.Ordinal);
            foreach (var resource in All())
            {
                _byHistory.TryAdd(resource.HistoryId, resource);
            }
        }

        return _byHistory.GetValueOrDefault(id);
    }

    /// <summary>For each template, the IDs of the primitives that use it, in configuration order.</summary>
    public IReadOnlyDictionary<string, List<string>> TemplateUsers => _templateUsers ??= CollectTemplateUsers();

    private Dictionary<string, List<string>> CollectTemplateUsers()
    {
        var users = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        void Visit(Resource? resource)
        {
            switch (resource)
            {
                case Primitive { TemplateId: { } template } primitive:
                    if (!users.TryGetValue(template, out var list))
                    {
                        users[template] = list = [];
                    }

                    list.Add(primitive.Id);
                    break;
                case Group group:
                    foreach (var member in group.Members)
                    {
                        Visit(member);
                    }

                    break;
                case Clone clone:
                    Visit(clone.Child);
                    break;
                case Bundle bundle:
                    Visit(bundle.Child);
                    break;
            }
        }

        foreach (var resource in Cib.Configuration.Resources)
        {
            Visit(resource);
        }

        return users;
    }

    public PolicyNode? FindNode(string name) => _nodeByName.GetValueOrDefault(name);

    /// <summary>Returns the node that a name in the configuration refers to. Case matters only if two nodes differ in
    /// nothing else.</summary>
    public PolicyNode? MatchNode(string name) =>
        FindNode(name) ?? Nodes.Find(node => string.Equals(node.Name, name, StringComparison.OrdinalIgnoreCase));

    public PolicyNode? FindNodeById(string id) => _nodeById.GetValueOrDefault(id);

    public PolicyNode AddNode(string id, string name, bool isRemoteKind)
    {
        var node = new PolicyNode { Index = Nodes.Count, Id = id, Name = name, IsRemoteKind = isRemoteKind };
        Nodes.Add(node);
        _nodeByName[name] = node;
        _nodeById[id] = node;
        return node;
    }

    /// <summary>Enumerates all resources and instances, parents before their children.</summary>
    public IEnumerable<PolicyResource> All()
    {
        foreach (var resource in Resources)
        {
            foreach (var each in AllOf(resource))
            {
                yield return each;
            }
        }
    }

    public static IEnumerable<PolicyResource> AllOf(PolicyResource resource)
    {
        yield return resource;
        foreach (var child in resource.Children)
        {
            foreach (var each in AllOf(child))
            {
                yield return each;
            }
        }
    }

    /// <summary>Requests a new scheduler run at the given Unix time. Keeps the earliest future time and its
    /// reason.</summary>
    public void Recheck(long at, string reason)
    {
        if (at > Now && (RecheckAt is null || at < RecheckAt))
        {
            RecheckAt = at;
            RecheckReason = reason;
        }
    }

    public string RecheckReason { get; private set; } = "";

    public void Explain(
        PolicyResource resource, PolicyNode? node, string code, int score, string text, Origin origin) =>
        Reasons?.Add(new Reason(resource.Id, node?.Name ?? "", code, Score.Of(score), text, origin));

    /// <summary>Records a contribution to an instance's promotion score, if reasons were requested.</summary>
    public void ExplainPromotion(
        PolicyResource resource, PolicyNode? node, string code, int score, string text, Origin origin) =>
        PromotionReasons?.Add(new Reason(resource.Id, node?.Name ?? "", code, Score.Of(score), text, origin));

    /// <summary>Discards the reasons recorded for a resource during a tentative assignment that was undone.</summary>
    /// <param name="since">The length of <see cref="Reasons"/> before the tentative assignment.</param>
    /// <param name="resource">The resource whose reasons are discarded.</param>
    public void DiscardReasons(int since, PolicyResource resource)
    {
        for (var index = (Reasons?.Count ?? 0) - 1; index >= since; index--)
        {
            if (Reasons![index].ResourceId == resource.Id)
            {
                Reasons.RemoveAt(index);
            }
        }
    }
}

/// <summary>An entry in the list of failed operations.</summary>
internal sealed record FailedOperation(
    PolicyNode Node, PolicyResource? Resource, string ResourceId, HistoryEntry Entry);

/// <summary>A fail count to clear.</summary>
/// <param name="Resource">The resource that failed.</param>
/// <param name="Node">The node where it failed.</param>
/// <param name="Reason">Why the fail count is cleared.</param>
/// <param name="IsAfterFencing">True if clearing must wait until the remote node has been fenced.</param>
/// <param name="IsInGuest">True if the node is a guest node that did not need fencing when the failure was read. The
/// clearing is then runnable even while the guest is offline.</param>
internal sealed record ExpiredFailCount(
    PolicyResource Resource, PolicyNode Node, string Reason, bool IsAfterFencing, bool IsInGuest);
