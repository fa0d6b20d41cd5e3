using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>Keeps a VRRP process and the cluster in sync between scheduler actions. It sends grants, priority and
/// quorum state to the process, and reports the result of the VRRP election to the cluster. Values that have not
/// changed are not sent again.</summary>
internal sealed class RouterReconciler(
    IRouterFacts facts, IRouterProcess process, TimeProvider time, Action<string> log)
{
    /// <summary>The interval between reconcile passes when no event triggers one. These passes also renew the
    /// grant.</summary>
    public static readonly TimeSpan ReconcileInterval = TimeSpan.FromMilliseconds(500);

    // How long after an epoch ends the node still counts as having quorum, so that the next epoch has time to form.
    private static readonly TimeSpan s_forming = TimeSpan.FromSeconds(5);

    // How often the process is polled to find out whether an external router is active.
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    // How long the role must be unchanged before it is published as a node attribute. The attribute is only for
    // display, so its update can wait until a move has finished.
    private static readonly TimeSpan s_quiet = TimeSpan.FromMilliseconds(400);
    // How long a resource that is being probed again keeps its last known state.
    private static readonly TimeSpan s_probeLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_never = TimeSpan.FromDays(-1);

    private readonly long _origin = time.GetTimestamp();
    private readonly Dictionary<string, string?> _publishedAttributes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _lastActiveAt = new(StringComparer.Ordinal);
    private RouterTarget? _applied;
    private RouterStatus? _status;
    private RouterHold _hold;
    private TimeSpan _polledAt = s_never;
    private TimeSpan _renewedAt;
    private TimeSpan _activeAt = s_never;
    private TimeSpan _begunAt;
    private TimeSpan _seenAt;
    private VirtualRouterRole? _seen;
    private ulong _grantNumber;
    private bool _isReported;
    private string _id = "";

    private TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>Clears the cached state for a new process, so that everything is sent again.</summary>
    public void Reset()
    {
        (_applied, _status, _seen, _grantNumber, _isReported, _begunAt) = (null, null, null, 0, false, Now);
        _polledAt = s_never;
    }

    /// <summary>Takes over a process that was already running. If it is an active fenced router, its grant continues to
    /// be renewed.</summary>
    public void Adopt(ClusterRouter router, RouterStatus status)
    {
        Reset();
        _grantNumber = router.Class == "fenced" && status.Role == VirtualRouterRole.Active ? status.GrantNumber : 0;
        // The probe's result reports the role to the cluster, so no separate report is needed.
        _isReported = status.Role == VirtualRouterRole.Active;
        _seen = status.Role;

        // The process's role shows what the previous daemon knew about the resources that the router depends on.
        var running = router.Tracks
            .Where(track => _isReported || (track.Weight is null && status.Role == VirtualRouterRole.Backup))
            .Select(track => track.ResourceId).Concat(_isReported ? [router.BoundTo] : []);
        running.ToList().ForEach(resource => _lastActiveAt[resource] = Now);
    }

    /// <summary>Records a new grant and returns the command that delivers it to the VRRP process.</summary>
    public RouterOrder BeginGrant(ClusterRouter router, ulong grantNumber)
    {
        (_grantNumber, _renewedAt) = (grantNumber, Now);
        log("The cluster promoted the virtual router (VRRP) on this node, so this node is now allowed to take the virtual IPs.");
        return new RouterOrder(RouterOrderKind.Grant, GrantNumber: grantNumber, Length: router.GrantLength);
    }

    /// <summary>Stops renewing the grant.</summary>
    public void EndGrant() => _grantNumber = 0;

    /// <summary>Records a demote by the scheduler, so that <see cref="RouterHold"/> can detect if the election reverses
    /// it.</summary>
    public void OnDemote(VirtualRouterRole? role)
    {
        if (role == VirtualRouterRole.Active)
        {
            _hold = _hold.OnDemoted(Now);
        }
    }

    /// <summary>Records that a promote by the scheduler made the router active, so the role need not be reported to the
    /// cluster.</summary>
    public void Promoted() => (_isReported, _seen, _seenAt) = (true, VirtualRouterRole.Active, Now);

    /// <summary>Stops renewing the grant and deletes this node's promotion score and role attribute.</summary>
    public async Task Leave(CancellationToken cancel)
    {
        EndGrant();
        _applied = null;
        await Task.WhenAll(SetAttribute(RouterTarget.ScoreName(_id), null, cancel), SetAttribute($"virtual-router-{_id}", null, cancel));
    }

    /// <summary>Compares the cluster's state with the process's, and updates both.</summary>
    public async Task Reconcile(ClusterRouter router, CancellationToken cancel)
    {
        _id = router.Router.Id;
        var role = process.Role;
        if (facts.IsActive)
        {
            _activeAt = Now;
        }

        if (router.HasForeignPeers && Now - _polledAt >= s_pollInterval)
        {
            _status = await process.GetStatus(cancel);
            _polledAt = Now;
        }

        TrackRole(role);
        var target = RouterTarget.Of(InputsOf(router, role));
        if (role is not null)
        {
            await Apply(router, target, cancel);
        }

        if (!facts.IsActive)
        {
            return;
        }

        var score = target.Score?.ToString(CultureInfo.InvariantCulture);
        await SetAttribute(RouterTarget.ScoreName(_id), score, cancel);
        if (Now - _seenAt > s_quiet)
        {
            await PublishRole(role, cancel);
        }

        await Report(router, role, cancel);
    }

    private RouterInputs InputsOf(ClusterRouter router, VirtualRouterRole? role)
    {
        var order = facts.OrderOf(_id);
        return new RouterInputs
        {
            Router = router,
            HasQuorum = facts.IsActive || (facts.IsQuorate && Now - _activeAt < s_forming),
            Role = role,
            Rank = order.Contains(facts.Self) ? order.TakeWhile(node => node != facts.Self).Count() + 1 : 0,
            Candidates = order.Count,
            IsBoundHere = router.BoundTo.Length > 0 && IsActiveHere(router.BoundTo),
            Tracked = router.Tracks.Select(track => IsActiveHere(track.ResourceId)).ToValueList(),
            IsForeignActive = router.HasForeignPeers && role == VirtualRouterRole.Backup && IsForeign(_status),
            HasListened = !router.HasForeignPeers || _status is { ActivePeer.Length: > 0 }
                || Now - _begunAt > (router.Router.DownAfter + 1) * router.Router.Interval,
            HasGrant = _grantNumber > 0,
            IsHeldHere = _hold.IsHeld(Now),
        };
    }

    // The CIB can change between the two queries, so the missing probe is checked on both sides. A resource that was
    // removed or renamed keeps its last state until the router gets its new parameters, which maintenance mode delays.
    private bool IsActiveHere(string resource)
    {
        var wasUnprobed = facts.AwaitsProbeHere(resource);
        if (facts.IsActiveHere(resource) || (WasActiveHere(resource) && !facts.IsConfigured(resource)))
        {
            _lastActiveAt[resource] = Now;
        }
        else if (!wasUnprobed && !facts.AwaitsProbeHere(resource))
        {
            _lastActiveAt.Remove(resource);
        }

        return WasActiveHere(resource);
    }

    private bool WasActiveHere(string resource) =>
        _lastActiveAt.TryGetValue(resource, out var at) && Now - at < s_probeLimit;

    // Records a role change that the process made on its own.
    private void TrackRole(VirtualRouterRole? role)
    {
        if (role == _seen)
        {
            return;
        }

        (_seen, _seenAt) = (role, Now);
        _isReported = false;
        if (role == VirtualRouterRole.Active)
        {
            _hold = _hold.OnBecameActive(Now, process.Cause);
        }
    }

    private async Task Apply(ClusterRouter router, RouterTarget target, CancellationToken cancel)
    {
        var before = _applied;
        var orders = new List<RouterOrder>();
        if (before?.Rank != target.Rank)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Rank, Number: target.Rank));
        }

        if (before?.Faults != target.Faults || before.Weight != target.Weight)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Track, Number: target.Faults, Weight: target.Weight));
        }

        if (before?.IsBound != target.IsBound)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Bound, target.IsBound));
        }

        if (before?.HasQuorum != target.HasQuorum)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Quorum, target.HasQuorum));
            _grantNumber = target.HasQuorum ? _grantNumber : 0;
        }

        if (target.RenewsGrant && _grantNumber > 0 && Now - _renewedAt >= router.GrantLength / 3)
        {
            _renewedAt = Now;
            orders.Add(new RouterOrder(RouterOrderKind.Grant, GrantNumber: _grantNumber, Length: router.GrantLength));
        }

        _applied = target;
        foreach (var order in orders)
        {
            if (await process.Send(order, cancel) is { Length: > 0 } error)
            {
                log($"The ha daemon cannot tell the VRRP process {SubjectOf(order.Kind, router)}. The daemon retries automatically. Cause: {error}");
                _applied = null;
            }
        }
    }

    private static string SubjectOf(RouterOrderKind kind, ClusterRouter router) => kind switch
    {
        RouterOrderKind.Rank => "this node's position in the takeover order",
        RouterOrderKind.Track => "this node's VRRP priority and whether the resources in track_resources run here",
        RouterOrderKind.Bound => router.BoundTo.Length > 0
            ? $"whether the resource {router.BoundTo}, which the virtual IPs must run with, is active on this node"
            : "that the virtual IPs depend on no other resource",
        RouterOrderKind.Quorum => "whether this node has quorum",
        RouterOrderKind.Grant => $"that this node is still promoted. Without that confirmation, the process releases the virtual IPs within {router.GrantLength.TotalSeconds:0.#} s (parameter grant_length)",
        _ => "to change its role",
    };

    private async Task Report(ClusterRouter router, VirtualRouterRole? role, CancellationToken cancel)
    {
        if (role != VirtualRouterRole.Active || _isReported || router.Class == "fenced")
        {
            return;
        }

        var why = Ha.Vrrp.Notify.RoleChange.CauseText(process.Cause);
        var error = facts.IsPromotedHere(_id) ? "" : await facts.TakeRole(_id, why, cancel);
        _isReported = error.Length == 0;
        log(_isReported ? $"The virtual router on this node became active through VRRP election ({why}). This node now holds the virtual IPs."
            : "This node won the VRRP election and holds the virtual IPs. VRRP does not wait for the cluster, which records the Promoted role in the CIB afterwards. "
                + $"That CIB update is not confirmed yet, so the ha daemon will retry it. Result of the last attempt: {error}");
    }

    private bool IsForeign(RouterStatus? status) => status is { ActivePeer: { Length: > 0 } peer }
        && !facts.Nodes.Any(node => facts.Attribute(node, $"virtual-router-{_id}")?.Split(' ') is [_, var source]
            && source == peer);

    // Publishes the role and the source address as a node attribute, for `ha status`.
    private async Task PublishRole(VirtualRouterRole? role, CancellationToken cancel)
    {
        if (_status is null && role is not null)
        {
            _status = await process.GetStatus(cancel);
        }

        var source = _status is { Source.Length: > 0 } ? _status.Source : "-";
        await SetAttribute(
            $"virtual-router-{_id}", role is null ? null : $"{Ha.Vrrp.Notify.RoleChange.RoleName(role.Value)} {source}", cancel);
    }

    // Skips the write if the attribute already has this value. The value is compared with the CIB as well as the local
    // cache, because the cluster deletes attributes, for example when a node leaves, and they must then be written
    // again.
    private async Task SetAttribute(string name, string? value, CancellationToken cancel)
    {
        if (facts.Attribute(facts.Self, name) == value
            && (!_publishedAttributes.TryGetValue(name, out var published) || published == value))
        {
            return;
        }

        if ((await facts.SetAttribute(name, value, cancel)).Length == 0)
        {
            _publishedAttributes[name] = value;
        }
    }
}
