using Ha.Actors.Fencing.Fencer;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>The ground truth of a simulation: which hosts have power and which resources really run on them. Invariants
/// are checked against this, not against the daemons' view.</summary>
public sealed class SimulatedWorld
{
    private readonly SortedDictionary<string, SimulatedHostTruth> _hosts = new(StringComparer.Ordinal);

    /// <summary>Creates a world in which all hosts are powered off.</summary>
    public SimulatedWorld(IEnumerable<string> hosts)
    {
        foreach (var host in hosts)
        {
            _hosts.Add(host, new SimulatedHostTruth(host));
        }
    }

    /// <summary>The first invariant violation; empty if there is none.</summary>
    public string Violation { get; private set; } = "";

    /// <summary>All hosts, ordered by name.</summary>
    public IEnumerable<SimulatedHostTruth> Hosts => _hosts.Values;

    /// <summary>The host with the given name.</summary>
    public SimulatedHostTruth this[string host] => _hosts[host];

    /// <summary>Returns the hosts on which a resource is running.</summary>
    public IReadOnlyList<string> WhereIs(string resource) =>
        [.. _hosts.Values.Where(host => host.IsPowered && host.Running.Contains(resource)).Select(host => host.Name)];

    /// <summary>Returns the number of hosts on which a resource is running. It is called after every event, so it
    /// avoids building a list.</summary>
    public int CountOf(string resource)
    {
        var count = 0;
        foreach (var (_, host) in _hosts)
        {
            count += host.IsPowered && host.Running.Contains(resource) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Returns the number of hosts on which a resource is promoted, excluding instances whose stop falsely
    /// reported success.</summary>
    public int PromotedCountOf(string resource)
    {
        var count = 0;
        foreach (var (_, host) in _hosts)
        {
            count += host.IsPowered && host.Promoted.Contains(resource) && !host.FalselyStopped.Contains(
                resource) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Records a violation unless an earlier one has been recorded.</summary>
    public void Violate(string what) => Violation = Violation.Length == 0 ? what : Violation;
}

/// <summary>The ground truth for one simulated host.</summary>
public sealed class SimulatedHostTruth(string name)
{
    /// <summary>The host's node name.</summary>
    public string Name => name;

    /// <summary>True if the host is powered on.</summary>
    public bool IsPowered { get; private set; }

    /// <summary>The number of times that the host has been powered on.</summary>
    public int Boots { get; private set; }

    /// <summary>The resources that really run on this host.</summary>
    public SortedSet<string> Running { get; } = new(StringComparer.Ordinal);

    /// <summary>The running resources that are promoted.</summary>
    public SortedSet<string> Promoted { get; } = new(StringComparer.Ordinal);

    /// <summary>Resources that still run although their agent reported a successful stop. They do not count as
    /// violations.</summary>
    public SortedSet<string> FalselyStopped { get; } = new(StringComparer.Ordinal);

    /// <summary>The daemon's record of the resources it has started. It survives daemon restarts, but not a
    /// reboot.</summary>
    public StartRecord Started { get; private set; } = new();

    /// <summary>The daemon's record of their definitions, which has the same lifetime.</summary>
    public StartedDefinitions Definitions { get; internal set; } = new();

    /// <summary>The epoch that the daemon has marked for the next one. It has the same lifetime.</summary>
    public long? MarkedEpoch { get; internal set; }

    /// <summary>The reboot that the daemon has marked on the host's disk.</summary>
    public OpenReboot? OpenReboot { get; internal set; }

    /// <summary>For each resource, the call that last started or reloaded it.</summary>
    public Dictionary<string, AgentRequest> StartedBy { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns true if the resource runs with another agent or another value of the parameter
    /// <see cref="LiveScenario.Identity"/>, so that the call does not find it.</summary>
    public bool RunsOtherInstance(AgentRequest request) =>
        Running.Contains(request.ResourceId) && StartedBy.TryGetValue(request.ResourceId, out var start)
        && start.Parameters.TryGetValue(LiveScenario.Identity, out var identity)
        && (start.Agent, identity) != (request.Agent, request.Parameters.GetValueOrDefault(LiveScenario.Identity));

    /// <summary>Powers the host on.</summary>
    public void PowerOn()
    {
        Boots += IsPowered ? 0 : 1;
        IsPowered = true;
        Changed?.Invoke();
    }

    /// <summary>Powers the host off, which stops all its resources.</summary>
    public void PowerOff()
    {
        IsPowered = false;
        Running.Clear();
        Promoted.Clear();
        FalselyStopped.Clear();
        (Started, Definitions, MarkedEpoch) = (new StartRecord(), new StartedDefinitions(), null);
        Changed?.Invoke();
    }

    /// <summary>Called after each change of the host's power or resources.</summary>
    public Action? Changed { get; set; }

    internal void Start(string resource)
    {
        Running.Add(resource);
        Changed?.Invoke();
    }

    internal void Promote(string resource, bool isPromoted)
    {
        _ = isPromoted ? Promoted.Add(resource) : Promoted.Remove(resource);
        Changed?.Invoke();
    }

    internal void Stop(string resource)
    {
        Running.Remove(resource);
        Promoted.Remove(resource);
        FalselyStopped.Remove(resource);
        Changed?.Invoke();
    }
}
