using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Watches this node's BGP sessions, and publishes their problems for the status.</summary>
internal sealed class SessionWatch(
    IClusterFacts facts, Func<Cib> committed, TimeProvider time, IRoutingDaemon daemon) : IDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<AddressFamily, (bool IsUp, long Since)> _sessions = new();
    private readonly HashSet<string> _published = new(StringComparer.Ordinal);
    private readonly LeftoverRoutes _leftovers = new(facts, daemon, time);

    private readonly ConcurrentDictionary<string, string?> _notes = new(StringComparer.Ordinal);
    private Dictionary<BgpBacklog, int> _backlogs = [];
    private volatile BgpState _last = BgpState.Unknown;
    private int _isStarted;

    /// <summary>The peers that did not acknowledge BGP messages in the last round.</summary>
    public IReadOnlyList<IPAddress> StalledPeers { get; private set; } = [];

    public void Start()
    {
        if (Interlocked.Exchange(ref _isStarted, 1) == 0)
        {
            _ = Task.Run(Watch);
        }
    }

    /// <summary>Returns whether the sessions of the last round could carry an address.</summary>
    public ResourceReadiness ReadinessOf(VipParameters vip) =>
        _last.IsUnknown ? ResourceReadiness.Unknown(BgpState.WhyUnknown)
        : _last.ToRouters(vip.Peers, committed().Configuration).Problem(vip.Address.AddressFamily) is [_, ..] problem
            ? ResourceReadiness.NotReady(problem) : ResourceReadiness.Ready;

    /// <summary>Sets the status message of an address that runs on this node; null for none.</summary>
    public void SetNote(string resource, string? note) => _notes[resource] = note;

    public void Dispose() => _end.Cancel();

    private bool IsStable(AddressFamily family) => _sessions.TryGetValue(family, out var session)
        && session.IsUp && time.GetElapsedTime(session.Since) >= RoutedAddressRules.Grace;

    private async Task Watch()
    {
        Configuration? seen = null;

        var routed = new List<RoutedFamily>();
        while (!_end.IsCancellationRequested)
        {
            var changed = routed.Count == 0 && _published.Count == 0 ? facts.NextChange(_end.Token) : null;
            if (committed().Configuration is var now && !ReferenceEquals(now, seen))
            {
                seen = now;
                routed = FamiliesOf(now);
            }

            await Publish(routed.Count == 0 ? [] : await Attributes(routed));
            await Task.Delay(s_interval, time, _end.Token);
            await (routed.Count == 0 && changed is not null ? changed : Task.CompletedTask);
        }
    }

    private static List<RoutedFamily> FamiliesOf(Configuration configuration) =>
    [
        .. from one in VipParameters.RoutedOf(configuration)
           group one by one.Parameters.Address.AddressFamily into family
           select new RoutedFamily(
               family.First().Resource.Id, family.Key, [.. family.SelectMany(one => one.Parameters.Peers).Distinct()]),
    ];

    private async Task<Dictionary<string, string>> Attributes(List<RoutedFamily> routed)
    {
        (_backlogs, StalledPeers) = RoutedAddressRules.Stalls(_backlogs, daemon.Backlogs());
        var all = _last = (await daemon.State(_end.Token)).WithStalled(StalledPeers);
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (id, family, peers) in routed)
        {
            var state = all.ToRouters(peers, committed().Configuration);
            var problem = state.Problem(family);
            if (!_sessions.TryGetValue(family, out var session) || session.IsUp != (problem.Length == 0))
            {
                _sessions[family] = (problem.Length == 0, time.GetTimestamp());
            }

            // A node without a routing daemon is presumably not meant to hold the address. ha check warns about it.
            if (problem.Length > 0 && daemon.IsInstalled)
            {
                attributes[$"vip-note-{id}"] = all.IsUnknown ? problem : RoutedAddressRules.CannotAdvertise + problem;
            }
            else if (state.LostSessions(family) is [_, ..] lost)
            {
                attributes[$"vip-note-{id}"] = lost;
            }
        }

        // In maintenance mode, no monitor keeps these messages current.
        foreach (var (id, note) in _notes
            .Where(one => one.Value is not null && !facts.IsUnmanaged(one.Key, facts.Self)))
        {
            attributes[$"vip-note-{id}"] = note!;
        }

        foreach (var (id, message) in await _leftovers.Find(committed(), all, _end.Token))
        {
            attributes[$"vip-note-{id}"] = message;
        }

        string Families(Func<AddressFamily, bool> matches) => string.Join(' ', routed.Select(one => one.Family)
            .Where(matches).Select(RoutedAddressRules.NameOf).DefaultIfEmpty("none"));
        attributes[RoutedAddressRules.SessionAttribute] = Families(IsStable);
        attributes[RoutedAddressRules.OutageAttribute] = Families(family => !_sessions[family].IsUp);
        return attributes;
    }

    // A change that fails is repeated in the next round, because the committed value still differs.
    private async Task Publish(Dictionary<string, string> attributes)
    {
        _published.UnionWith(attributes.Keys);
        foreach (var name in facts.IsActive ? _published.ToList() : [])
        {
            var value = attributes.GetValueOrDefault(name);
            if (facts.Attribute(facts.Self, name) != value)
            {
                await facts.SetAttribute(name, value, _end.Token);
            }
            else if (value is null)
            {
                _published.Remove(name);
            }
        }
    }

    /// <param name="Id">The family's first resource, under whose name a problem is shown.</param>
    /// <param name="Peers">The peers that any of the family's resources lists.</param>
    private sealed record RoutedFamily(string Id, AddressFamily Family, IReadOnlyList<string> Peers);
}
