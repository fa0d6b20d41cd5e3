using System.Globalization;

namespace Ha.Balancing;

/// <summary>Detects that the connection tracking table is filling up. When it is full, the kernel drops new
/// connections, including those of checks, fence agents and other nodes.</summary>
/// <param name="read">Returns the text of a kernel file.</param>
internal sealed class ConntrackLevel(Func<string, string> read)
{
    // The report ends at a lower level than it begins, so that it does not flap.
    private const int BeginPercent = 80, EndPercent = 70;

    private bool _isReported;

    /// <summary>Returns the problem, or an empty string.</summary>
    public string Problem()
    {
        var (count, max) = (Number("count"), Number("max"));
        _isReported = max > 0 && count * 100 >= max * (_isReported ? EndPercent : BeginPercent);
        return _isReported
            ? $"the connection tracking table is nearly full, and new connections are dropped at {max} entries; raise the sysctl net.netfilter.nf_conntrack_max"
            : "";
    }

    private long Number(string name) =>
        long.TryParse(read($"/proc/sys/net/netfilter/nf_conntrack_{name}"), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
