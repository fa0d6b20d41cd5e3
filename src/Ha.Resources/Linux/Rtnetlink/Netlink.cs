using System.Net;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>Adds, removes and lists IP addresses through rtnetlink. Source: rtnetlink(7), linux/if_addr.h.</summary>
internal static class Netlink
{
    public const int Exists = 17;
    public const int Absent = 99;
    public const int NoDevice = 19;

    private const int MaxAttempts = 5;

    /// <summary>Adds an address or renews its lifetime.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public static int Add(AddressMessage address) =>
        Change(address, AddressMessageCodec.RequestWithAck | AddressMessageCodec.CreateOrReplace);

    /// <summary>Removes an address.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public static int Delete(int device, IPAddress address, int prefix) =>
        Change(new AddressMessage(false, device, address, prefix, 0), AddressMessageCodec.RequestWithAck);

    /// <summary>Returns all addresses of this host in the kernel's order. An address appears once for each combination
    /// of interface and prefix length. Link-local addresses have no scope ID; their interface index provides
    /// it.</summary>
    /// <param name="error">0 on success. Otherwise an errno value, and the returned list is not valid.</param>
    public static IReadOnlyList<AddressMessage> List(out int error)
    {
        using var socket = new NetlinkSocket();
        Span<byte> request = stackalloc byte[AddressMessageCodec.MaxBytes];
        var length = AddressMessageCodec.EncodeList(request);
        var found = new List<AddressMessage>();
        var tries = 0;
        do
        {
            found.Clear();
            error = socket.Dump(request[..length], (message, _) =>
            {
                if (AddressMessageCodec.TryDecode(message, out var address, out var _))
                {
                    found.Add(address!);
                }
            });
        }
        while (error == NetlinkSocket.Interrupted && ++tries < MaxAttempts);
        return found;
    }

    /// <summary>Returns an interface's index, or 0 if there is no interface with that name.</summary>
    public static int IndexOf(string device) => (int)Libc.if_nametoindex(device);

    /// <summary>Creates an interface that only holds addresses, unless it exists, and sets it up. It is a dummy
    /// interface, or a bridge without ports if the kernel has no dummy driver.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public static int EnsureDummy(string name)
    {
        Span<byte> message = stackalloc byte[LinkMessageCodec.MaxBytes];
        var result = 0;
        foreach (var kind in (ReadOnlySpan<string>)["dummy", "bridge"])
        {
            if (IndexOf(name) == 0)
            {
                result = SendRequest(LinkMessageCodec.EncodeCreate(name, kind));
            }
        }

        return IndexOf(name) is > 0 and var device
            ? SendRequest(message[..LinkMessageCodec.EncodeSetUp(device, true, message)]) : result;
    }

    private static int Change(AddressMessage request, ushort flags)
    {
        Span<byte> message = stackalloc byte[AddressMessageCodec.MaxBytes];
        return SendRequest(message[..AddressMessageCodec.Encode(request, flags, message)]);
    }

    private static int SendRequest(Span<byte> message)
    {
        using var socket = new NetlinkSocket();
        return socket.Request(message);
    }
}
