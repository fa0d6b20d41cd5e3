namespace Ha.Actors.Messaging;

/// <summary>What the embedded engine knows about gaps in a node's heartbeats.</summary>
/// <param name="Node">The node's name. A pause of the local daemon counts as a silence of the local node.</param>
public sealed record PeerSilence(string Node)
{
    /// <summary>How long a silence that has ended is remembered. It covers a nightly backup.</summary>
    public static readonly TimeSpan RememberedFor = TimeSpan.FromHours(24);

    /// <summary>While the node is silent and does not count as failed yet, a number that identifies this silence.
    /// Otherwise null. A host without a daemon is silent when its kernel stops answering.</summary>
    public long? SilentAfter { get; init; }

    /// <summary>The longest recent silence after which the node returned in time.</summary>
    public TimeSpan Longest { get; init; }

    /// <summary>The fence devices, joined with "+", that have reported the silent node as powered off. It is empty
    /// again as soon as the node answers.</summary>
    public string ReportedOffBy { get; init; } = "";
}
