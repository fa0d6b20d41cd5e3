using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>Between the orders of the policy engine: what the cluster knows goes to the real-time process (grants,
/// priorities, quorum), and what the LAN decided goes to the cluster. Nothing is said twice.</summary>
internal sealed class RouterCare(IRouterFacts facts, IRouterProcess process, TimeProvider time, Action<string> log)
{
    /// <summary>How often it looks though nothing happened; grants are renewed meanwhile.</summary>
    public static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(500);

    // An epoch is being formed: so long the last one counts, as far as quorum goes.
    private static readonly TimeSpan s_forming = TimeSpan.FromSeconds(5);

    // Foreign routers and the process itself are looked at by question.
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromSeconds(1);

    // What people read of a role can wait until the move is done.
    private static readonly TimeSpan s_quiet = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan s_never = TimeSpan.FromDays(-1);

    private readonly long _origin = time.GetTimestamp();
    private readonly Dictionary<string, string?> _told = new(StringComparer.Ordinal);
    private RouterWish? _applied;
    private RouterLook? _look;
    private RouterHold _hold;
    private TimeSpan _lookedAt = s_never;
    private TimeSpan _renewedAt;
    private TimeSpan _activeAt = s_never;
    private TimeSpan _begunAt;
    private TimeSpan _seenAt;
    private VirtualRouterRole? _seen;
    private ulong _epoch;
    private bool _isReported;
    private string _id = "";

    private TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>The process is another one: all is to be said again.</summary>
    public void Forget()
    {
        (_applied, _look, _seen, _epoch, _isReported, _begunAt) = (null, null, null, 0, false, Now);
        _lookedAt = s_never;
    }

    /// <summary>A process that was there before: its grant is renewed as long as it is one.</summary>
    public void Adopt(ClusterRouter router, RouterLook look)
    {
        Forget();
        _epoch = router.Class == "fenced" && look.Role == VirtualRouterRole.Active ? look.Epoch : 0;
        // What a probe finds is told by the probe.
        _isReported = look.Role == VirtualRouterRole.Active;
        _seen = look.Role;
    }

    /// <summary>Begins a grant.</summary>
    public RouterOrder BeginGrant(ClusterRouter router, ulong epoch)
    {
        (_epoch, _renewedAt) = (epoch, Now);
        log($"grant {epoch.ToString(CultureInfo.InvariantCulture)}");
        return new RouterOrder(RouterOrderKind.Grant, Epoch: epoch, Length: router.GrantLength);
    }

    /// <summary>No grant is renewed any more.</summary>
    public void EndGrant() => _epoch = 0;

    /// <summary>The policy engine takes the role away.</summary>
    public void OrderedAway(VirtualRouterRole? role)
    {
        if (role == VirtualRouterRole.Active)
        {
            _hold = _hold.Ordered(Now);
        }
    }

    /// <summary>The policy engine's order made it active: nobody need be told.</summary>
    public void Promoted() => (_isReported, _seen, _seenAt) = (true, VirtualRouterRole.Active, Now);

    /// <summary>It takes no part any more.</summary>
    public async Task Leave(CancellationToken cancel)
    {
        EndGrant();
        _applied = null;
        await Task.WhenAll(Tell(RouterWish.ScoreName(_id), null, cancel), Tell($"virtual-router-{_id}", null, cancel))
            .ConfigureAwait(false);
    }

    /// <summary>One look at both sides, and what follows.</summary>
    public async Task Round(ClusterRouter router, CancellationToken cancel)
    {
        _id = router.Router.Id;
        var role = process.Role;
        if (facts.IsActive)
        {
            _activeAt = Now;
        }

        if (router.HasForeignPeers && Now - _lookedAt >= s_lookInterval)
        {
            _look = await process.Look(cancel).ConfigureAwait(false);
            _lookedAt = Now;
        }

        Follow(role);
        var wish = RouterWish.Of(SceneOf(router, role));
        if (role is not null)
        {
            await Apply(router, wish, cancel).ConfigureAwait(false);
        }

        if (!facts.IsActive)
        {
            return;
        }

        var score = wish.Score?.ToString(CultureInfo.InvariantCulture);
        await Tell(RouterWish.ScoreName(_id), score, cancel).ConfigureAwait(false);
        if (Now - _seenAt > s_quiet)
        {
            await Say(role, cancel).ConfigureAwait(false);
        }

        await Report(router, role, cancel).ConfigureAwait(false);
    }

    private RouterScene SceneOf(ClusterRouter router, VirtualRouterRole? role)
    {
        var order = facts.OrderOf(_id);
        return new RouterScene
        {
            Router = router,
            HasQuorum = facts.IsActive || (facts.IsQuorate && Now - _activeAt < s_forming),
            Role = role,
            Rank = order.Contains(facts.Self) ? order.TakeWhile(node => node != facts.Self).Count() + 1 : 0,
            Candidates = order.Count,
            IsBoundHere = router.BoundTo.Length > 0 && facts.IsActiveHere(router.BoundTo),
            Tracked = router.Tracks.Select(track => facts.IsActiveHere(track.ResourceId)).ToValueList(),
            IsForeignActive = router.HasForeignPeers && role == VirtualRouterRole.Backup && IsForeign(_look),
            HasListened = !router.HasForeignPeers || _look is { ActivePeer.Length: > 0 }
                || Now - _begunAt > (router.Router.DownAfter + 1) * router.Router.Interval,
            HasGrant = _epoch > 0,
            IsHeldHere = _hold.IsHeld(Now),
        };
    }

    // A role that changed by itself.
    private void Follow(VirtualRouterRole? role)
    {
        if (role == _seen)
        {
            return;
        }

        (_seen, _seenAt) = (role, Now);
        _isReported = false;
        if (role == VirtualRouterRole.Active)
        {
            _hold = _hold.Taken(Now, process.Cause);
        }
    }

    private async Task Apply(ClusterRouter router, RouterWish wish, CancellationToken cancel)
    {
        var before = _applied;
        var orders = new List<RouterOrder>();
        if (before?.Rank != wish.Rank)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Rank, Number: wish.Rank));
        }

        if (before?.Faults != wish.Faults || before.Weight != wish.Weight)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Track, Number: wish.Faults, Weight: wish.Weight));
        }

        if (before?.IsBound != wish.IsBound)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Bound, wish.IsBound));
        }

        if (before?.HasQuorum != wish.HasQuorum)
        {
            orders.Add(new RouterOrder(RouterOrderKind.Quorum, wish.HasQuorum));
            _epoch = wish.HasQuorum ? _epoch : 0;
        }

        if (wish.RenewsGrant && _epoch > 0 && Now - _renewedAt >= router.GrantLength / 3)
        {
            _renewedAt = Now;
            orders.Add(new RouterOrder(RouterOrderKind.Grant, Epoch: _epoch, Length: router.GrantLength));
        }

        _applied = wish;
        foreach (var order in orders)
        {
            if (await process.Ask(order, cancel).ConfigureAwait(false) is { Length: > 0 } error)
            {
                log($"{order.Kind}: {error}");
                _applied = null;
            }
        }
    }

    private async Task Report(ClusterRouter router, VirtualRouterRole? role, CancellationToken cancel)
    {
        if (role != VirtualRouterRole.Active || _isReported || router.Class == "fenced")
        {
            return;
        }

        var why = Ha.Vrrp.Notify.RoleChange.Words(process.Cause);
        var error = facts.IsPromotedHere(_id) ? "" : await facts.TakeRole(_id, why, cancel).ConfigureAwait(false);
        _isReported = error.Length == 0;
        log(_isReported ? $"became active by itself: {why}" : $"became active by itself, and nobody knows yet: {error}");
    }

    private bool IsForeign(RouterLook? look) => look is { ActivePeer: { Length: > 0 } peer }
        && !facts.Nodes.Any(node => facts.Attribute(node, $"virtual-router-{_id}")?.Split(' ') is [_, var source]
            && source == peer);

    // What `ha status` shows: the role, and where adverts come from.
    private async Task Say(VirtualRouterRole? role, CancellationToken cancel)
    {
        if (_look is null && role is not null)
        {
            _look = await process.Look(cancel).ConfigureAwait(false);
        }

        var source = _look is { Source.Length: > 0 } ? _look.Source : "-";
        await Tell(
            $"virtual-router-{_id}", role is null ? null : $"{Ha.Vrrp.Notify.RoleChange.Word(role.Value)} {source}", cancel)
            .ConfigureAwait(false);
    }

    // What is said already costs nothing; what the cluster has forgotten, as it does when a node leaves, is said again.
    private async Task Tell(string name, string? value, CancellationToken cancel)
    {
        if (facts.Attribute(facts.Self, name) == value && (!_told.TryGetValue(name, out var told) || told == value))
        {
            return;
        }

        if ((await facts.SetAttribute(name, value, cancel).ConfigureAwait(false)).Length == 0)
        {
            _told[name] = value;
        }
    }
}
