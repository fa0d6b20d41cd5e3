using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Network;

/// <summary>Stores the last valid HMAC sequence number of each sender, for replay protection. Only senders that have
/// the key get an entry, so a small table is enough.</summary>
internal sealed class SenderSequences
{
    private const int Capacity = 16;

    private readonly VrrpAddress[] _senders = new VrrpAddress[Capacity];
    private readonly ulong[] _sequences = new ulong[Capacity];
    private int _next;

    /// <summary>Returns a sender's last sequence number; 0 if the sender is unknown.</summary>
    public ulong Of(VrrpAddress sender)
    {
        var at = Array.IndexOf(_senders, sender);
        return at < 0 ? 0 : _sequences[at];
    }

    /// <summary>Stores a sender's sequence number, replacing the oldest entry if the table is full.</summary>
    public void Keep(VrrpAddress sender, ulong sequence)
    {
        var at = Array.IndexOf(_senders, sender);
        if (at < 0)
        {
            at = _next;
            _next = (_next + 1) % Capacity;
            _senders[at] = sender;
        }

        _sequences[at] = sequence;
    }
}
