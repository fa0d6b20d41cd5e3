using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Ha.Resources.Linux.Rtnetlink;
using static Ha.Resources.Linux.Rtnetlink.SocketDiagnosis;

namespace Ha.Databases.Server;

/// <summary>Lists and aborts the TCP sockets of a server process.</summary>
internal static class ServerConnections
{
    /// <summary>Destroys a process's TCP connections to the given address and port, so that calls blocked on them fail
    /// immediately.</summary>
    /// <returns>The number of connections destroyed; 0 on a kernel without CONFIG_INET_DIAG_DESTROY.</returns>
    public static int Abort(int process, IPEndPoint peer)
    {
        var address = peer.Address.GetAddressBytes();
        var family = address.Length == 4 ? Ipv4 : Ipv6;
        var found = new List<(byte[] Id, string Name)>();
        using var kernel = new NetlinkSocket(protocol: Protocol);
        _ = kernel.Dump(Request(List, ForAll, family, []), (answer, _) =>
        {
            if (answer.Length >= InodeInAnswer + sizeof(uint) && answer.Slice(IdInAnswer, IdBytes) is var id
                && BinaryPrimitives.ReadUInt16BigEndian(id[2..]) == peer.Port && id[20..].StartsWith(address))
            {
                var inode = BinaryPrimitives.ReadUInt32LittleEndian(answer[InodeInAnswer..]);
                found.Add((id.ToArray(), string.Create(CultureInfo.InvariantCulture, $"socket:[{inode}]")));
            }
        });
        var open = found.Count == 0 ? [] : OpenIn(process);
        return found.Count(
            one => open.Contains(one.Name) && kernel.Request(Request(Destroy, WithAnswer, family, one.Id)) == 0);
    }

    /// <summary>Returns those of the addresses on which a process does not listen. The result is empty if no listening
    /// socket is found at all.</summary>
    public static List<IPAddress> NotListenedOn(int process, IEnumerable<IPAddress> addresses)
    {
        var (open, bound) = (OpenIn(process).ToHashSet(), new List<IPAddress>());
        using var kernel = new NetlinkSocket(protocol: Protocol);
        foreach (var family in (byte[])[Ipv4, Ipv6])
        {
            _ = kernel.Dump(Request(List, ForAll, family, [], Listening), (answer, _) =>
            {
                if (answer.Length >= InodeInAnswer + sizeof(uint) && open.Contains(string.Create(
                    CultureInfo.InvariantCulture, $"socket:[{BinaryPrimitives.ReadUInt32LittleEndian(answer[InodeInAnswer..])}]")))
                {
                    bound.Add(new IPAddress(answer.Slice(IdInAnswer + 4, family == Ipv4 ? 4 : 16)));
                }
            });
        }

        return bound.Count == 0 || bound.Contains(IPAddress.IPv6Any) ? [] : [.. addresses.Except(bound).Where(address =>
            address.AddressFamily != IPAddress.Any.AddressFamily || !bound.Contains(IPAddress.Any))];
    }

    private static List<string?> OpenIn(int process)
    {
        try
        {
            return [.. Directory.GetFileSystemEntries($"/proc/{process}/fd").Select(path => new FileInfo(path).LinkTarget)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
