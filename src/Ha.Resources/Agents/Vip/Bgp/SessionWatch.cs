using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Publishes whether this node could advertise the cluster's routed addresses. Their holders use that to
/// decide whether a failover would help, and a node without a session makes the status DEGRADED.</summary>
/// <remarks>A session counts as lost at once, but as established only after a grace period. When a router fails or
/// returns, the nodes notice it at slightly different times, and that must not move an address.</remarks>
internal sealed class SessionWatch(
    IClusterFacts facts, Func<Cib> committed, TimeProvider time, IRoutingDaemon daemon) : IDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<AddressFamily, (bool IsUp, long Since)> _sessions = new();
    private readonly HashSet<string> _published = new(StringComparer.Ordinal);
    private readonly LeftoverRoutes _leftovers = new(facts, daemon, time);

    // The resources whose last start was not advertised despite a session. The expiry of that failure shows no
    // repair, so they stay until a cleanup causes a probe.
    private readonly ConcurrentDictionary<string, bool> _unexported = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string?> _notes = new(StringComparer.Ordinal);
    private Dictionary<BgpBacklog, int> _backlogs = [];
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

    public bool WasLostLongAgo(AddressFamily family) => HasLasted(family, isUp: false);

    public bool IsStable(AddressFamily family) => HasLasted(family, isUp: true);

    public bool WasUnexported(string resource) => _unexported.GetValueOrDefault(resource);

    public void RecordProbe(string resource) => _unexported.TryRemove(resource, out _);

    public void RecordStart(string resource, AddressFamily family, bool isAdvertised) =>
        _unexported[resource] = !isAdvertised && (WasUnexported(resource) || _sessions.GetValueOrDefault(family).IsUp);

    /// <summary>Sets the status message of an address that runs on this node; null for none.</summary>
    public void SetNote(string resource, string? note) => _notes[resource] = note;

    public void Dispose() => _end.Cancel();

    private bool HasLasted(AddressFamily family, bool isUp) => _sessions.TryGetValue(family, out var session)
        && session.IsUp == isUp && time.GetElapsedTime(session.Since) >= RoutedAddressRules.Grace;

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
        var all = (await daemon.State(_end.Token)).WithStalled(StalledPeers);
        var attributes = UnexportedAttributes();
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
                attributes[$"vip-note-{id}"] = RoutedAddressRules.CannotAdvertise + problem;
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

    private Dictionary<string, string> UnexportedAttributes()
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        var configuration = committed().Configuration;
        foreach (var id in _unexported.Keys.Where(id => WasUnexported(id) && !VipParameters.IsCloned(configuration, id)
            && VipParameters.RoutedOf(configuration).Any(one => one.Resource.Id == id)))
        {
            attributes[RoutedAddressRules.UnexportedPrefix + id] = "true";
            attributes[$"vip-note-{id}"] = "the routing daemon did not export the virtual IP at its last start on this node, so it does not fail back here; "
                + $"correct the export, and then run 'ha cleanup {id}'";
        }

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
