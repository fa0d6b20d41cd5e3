using System.Net;
using System.Runtime.InteropServices;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>The few rtnetlink messages that addresses need. Source: rtnetlink(7), linux/if_addr.h.</summary>
internal static partial class Netlink
{
    public const int Exists = 17;
    public const int Absent = 99;
    public const int NoDevice = 19;

    private const int MaxTries = 5;

    /// <summary>Adds an address or renews its lease.</summary>
    /// <returns>0, or the kernel's error number.</returns>
    public static int Add(AddressMessage address) =>
        Change(address, AddressMessageCodec.RequestWithAck | AddressMessageCodec.CreateOrReplace);

    /// <summary>Takes an address away.</summary>
    /// <returns>0, or the kernel's error number.</returns>
    public static int Delete(int device, IPAddress address, int prefix) =>
        Change(new AddressMessage(false, device, address, prefix, 0), AddressMessageCodec.RequestWithAck);

    /// <summary>All addresses of this host, in the kernel's order: an address stands there once for each prefix length
    /// and each device that it is set with. Link-local ones have no scope: their device says it.</summary>
    /// <param name="error">0, or the kernel's error number: then nothing is known.</param>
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
            error = socket.AskForAll(request[..length], (message, _) =>
            {
                if (AddressMessageCodec.TryDecode(message, out var address, out var _))
                {
                    found.Add(address!);
                }
            });
        }
        while (error == NetlinkSocket.Interrupted && ++tries < MaxTries);
        return found;
    }

    /// <summary>The number of a device; 0 for none of that name.</summary>
    public static int IndexOf(string device) => (int)NameToIndex(device);

    private static int Change(AddressMessage request, ushort flags)
    {
        Span<byte> message = stackalloc byte[AddressMessageCodec.MaxBytes];
        return Talk(message[..AddressMessageCodec.Encode(request, flags, message)]);
    }

    private static int Talk(Span<byte> message)
    {
        using var socket = new NetlinkSocket();
        return socket.Ask(message);
    }

    [LibraryImport("libc", EntryPoint = "if_nametoindex", StringMarshalling = StringMarshalling.Utf8)]
    private static partial uint NameToIndex(string name);
}
