using System.Buffers.Binary;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>The kind of an rtnetlink notification.</summary>
internal enum KernelNoticeKind
{
    /// <summary>A link's state changed; see <see cref="KernelNotice.Link"/>.</summary>
    Link,

    /// <summary>An address was added or removed; see <see cref="KernelNotice.Address"/>.</summary>
    Address,

    /// <summary>The socket buffer overflowed and notifications were lost, so all state must be reread.</summary>
    Overrun,
}

/// <summary>One rtnetlink notification about a link or an address. It is a struct to avoid allocation.</summary>
internal readonly record struct KernelNotice(KernelNoticeKind Kind, LinkState Link, AddressNotice Address);

/// <summary>Subscribes to the kernel's link and address notifications and returns them one at a time.</summary>
internal sealed class KernelWatch : IDisposable
{
    private const uint LinksAndAddresses = 0x111;

    private readonly NetlinkSocket _socket = new(LinksAndAddresses);
    private readonly byte[] _rest = new byte[16384];
    private int _at;
    private int _end;

    /// <summary>The file descriptor to poll for new notifications.</summary>
    public int Descriptor => _socket.Descriptor;

    /// <summary>Reads the next notification without blocking.</summary>
    /// <returns>False if there is none.</returns>
    public bool TryTake(out KernelNotice notice)
    {
        while (true)
        {
            while (_end - _at >= 16)
            {
                var events = _rest.AsSpan(_at, _end - _at);
                var length = BinaryPrimitives.ReadInt32LittleEndian(events);
                if (length < 16 || length > events.Length)
                {
                    break;
                }

                var message = events[..length];
                _at = Math.Min(_end, _at + ((length + 3) & ~3));
                if (LinkMessageCodec.TryDecode(message, out var link))
                {
                    notice = new KernelNotice(KernelNoticeKind.Link, link, default);
                    return true;
                }

                if (AddressNoticeCodec.TryDecode(message, out var address))
                {
                    notice = new KernelNotice(KernelNoticeKind.Address, default, address);
                    return true;
                }
            }

            var more = _socket.TakeEvents(out var isOverrun);
            more.CopyTo(_rest);
            (_at, _end) = (0, more.Length);
            notice = new KernelNotice(KernelNoticeKind.Overrun, default, default);
            if (isOverrun || more.IsEmpty)
            {
                return isOverrun;
            }
        }
    }

    public void Dispose() => _socket.Dispose();
}
