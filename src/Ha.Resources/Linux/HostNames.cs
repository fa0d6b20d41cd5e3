using System.Net;
using System.Runtime.InteropServices;

namespace Ha.Resources.Linux;

/// <summary>Resolves host names with getaddrinfo(3). <see cref="Dns"/> adds the addresses of all local interfaces to
/// the result for the host's own name, which other hosts do not get for that name.</summary>
internal static unsafe partial class HostNames
{
    private const int Ipv4 = 2;
    private const int Ipv6 = 10;
    private const int StreamSocket = 1;

    /// <summary>Returns the addresses of a name; none if it is unknown or the resolver does not answer in
    /// time.</summary>
    public static IPAddress[] Resolve(string name, TimeSpan timeout)
    {
        var lookup = Task.Run(() => Resolve(name));
        return lookup.Wait(timeout) ? lookup.Result : [];
    }

    private static IPAddress[] Resolve(string name)
    {
        var hints = new AddressInfo { SocketType = StreamSocket };
        AddressInfo* first;
        if (getaddrinfo(name, null, &hints, &first) != 0)
        {
            return [];
        }

        var found = new List<IPAddress>();
        for (var one = first; one is not null; one = one->Next)
        {
            // The offsets are those of sin_addr in sockaddr_in, and of sin6_addr in sockaddr_in6.
            if (one->Family is Ipv4 or Ipv6)
            {
                var (offset, length) = one->Family == Ipv4 ? (4, 4) : (8, 16);
                found.Add(new IPAddress(new ReadOnlySpan<byte>(one->Address + offset, length)));
            }
        }

        freeaddrinfo(first);
        return [.. found];
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int getaddrinfo(string name, byte* service, AddressInfo* hints, AddressInfo** result);

    [LibraryImport("libc")]
    private static partial void freeaddrinfo(AddressInfo* result);

    [StructLayout(LayoutKind.Sequential)]
    private struct AddressInfo
    {
        public int Flags;
        public int Family;
        public int SocketType;
        public int Protocol;
        public uint AddressLength;
        public byte* Address;
        public byte* CanonicalName;
        public AddressInfo* Next;
    }
}
