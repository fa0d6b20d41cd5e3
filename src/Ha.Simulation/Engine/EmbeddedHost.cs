using Ha.Engine.Views;

namespace Ha.Simulation.Engine;

/// <summary>One host of an <see cref="EmbeddedNetwork"/>: its engine's state and the faults that affect it.</summary>
internal sealed class EmbeddedHost(uint node)
{
    private const int LargeMessageBytes = 1200;
    private static readonly TimeSpan s_reconnectTime = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<uint, TimeSpan> _blockedUntil = [];

    public uint Node => node;

    public SimulatedLink? Link { get; set; }

    public ViewState? State { get; set; }

    public int Side { get; set; }

    public bool IsMute { get; set; }

    public bool IsFrozen { get; set; }

    public bool IsPaused { get; set; }

    public bool CorruptsNextEntry { get; set; }

    public TimeSpan BusyUntil { get; set; }

    public TimeSpan WakesAt { get; set; }

    public Dictionary<uint, int> Skipped { get; } = [];

    public Dictionary<uint, TimeSpan> LastFrom { get; } = [];

    public List<Action> Held { get; } = [];

    public bool DropsLargeMessages { get; set; }

    /// <summary>Returns true if a message to this host is lost because a large one was dropped. As with TCP, that
    /// blocks all later messages from the same sender until the connection has timed out and is opened again.</summary>
    public bool IsBlocked(EmbeddedHost from, EngineMessage message, TimeSpan now, TimeSpan timeout)
    {
        if (_blockedUntil.GetValueOrDefault(from.Node) > now)
        {
            return true;
        }

        var isDropped = (DropsLargeMessages || from.DropsLargeMessages) && message
            is EngineMessage.Order { Bytes.Length: > LargeMessageBytes }
            or EngineMessage.OrderRequest { Bytes.Length: > LargeMessageBytes };
        if (isDropped)
        {
            _blockedUntil[from.Node] = now + timeout + s_reconnectTime;
        }

        return isDropped;
    }
}
