using System.Net;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>What a node gives its built-in agents: each takes what it needs.</summary>
public sealed record AgentSurroundings
{
    /// <summary>The cluster.</summary>
    public required IClusterFacts Facts { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Where an agent tells what it does.</summary>
    public required Action<string> Log { get; init; }

    /// <summary>Told the resource whose server ended, so that nobody waits for the next monitor.</summary>
    public required Action<string> ServerEnded { get; init; }

    /// <summary>Addresses that the nodes of the cluster speak from.</summary>
    public required Func<IReadOnlyCollection<IPAddress>> RingAddresses { get; init; }

    /// <summary>What virtual routers see of the cluster.</summary>
    public required IRouterFacts Routers { get; init; }

    /// <summary>Where sockets are, and what need not outlast the host's next start.</summary>
    public required string RunFolder { get; init; }
}
