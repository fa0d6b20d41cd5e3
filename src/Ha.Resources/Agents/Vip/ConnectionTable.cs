using System.Net;

namespace Ha.Resources.Agents.Vip;

/// <summary>Lists this host's established TCP connections. Call it from one thread at a time.</summary>
/// <remarks>The kernel visits every bucket of its hash table for that, which takes milliseconds even without any
/// connection. So the list is read again only if TCP's counters show an opened or closed connection.</remarks>
/// <param name="readLines">Reads a file below /proc/net.</param>
public sealed class ConnectionTable(Func<string, IEnumerable<string>> readLines)
{
    private static readonly string[] s_tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    // They count IPv4 and IPv6 together. Source: RFC 4022.
    private static readonly string[] s_counters = ["ActiveOpens", "PassiveOpens", "CurrEstab"];

    private string? _counted;
    private IReadOnlyCollection<IPAddress> _addresses = [];
    private IReadOnlyList<ClientConnection> _connections = [];

    /// <summary>Returns the table of this host.</summary>
    public static ConnectionTable OfHost() => new(File.ReadLines);

    /// <summary>Returns the connections whose local address is one of the given addresses.</summary>
    public IReadOnlyList<ClientConnection> List(IReadOnlyCollection<IPAddress> addresses)
    {
        var counted = Counters();
        if (counted is null || counted != _counted || !addresses.SequenceEqual(_addresses))
        {
            (_counted, _addresses) = (counted, addresses);
            _connections =
                [.. s_tables.SelectMany(path => Read(path, lines => ClientConnection.ParseTable(lines, addresses)))];
        }

        return _connections;
    }

    // Returns null if the counters are unknown. The file has a line of names and a line of values for each protocol.
    private string? Counters()
    {
        var tcp = Read("/proc/net/snmp", lines => lines.Where(line => line.StartsWith("Tcp:", StringComparison.Ordinal)));
        if (tcp is not [var names, var values])
        {
            return null;
        }

        var found = names.Split(' ').Zip(values.Split(' ')).Where(one => s_counters.Contains(one.First)).ToList();
        return found.Count == s_counters.Length ? string.Join(' ', found.Select(one => one.Second)) : null;
    }

    private List<T> Read<T>(string path, Func<IEnumerable<string>, IEnumerable<T>> parse)
    {
        try
        {
            return [.. parse(readLines(path))];
        }
        catch (IOException)
        {
            // A kernel without IPv6 has no table for it.
            return [];
        }
    }
}
