using System.Text;
using Ha.InformationBase.Model;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Daemon;

/// <summary>A valid configuration file of <c>ha vrrp run</c>, with the routers that cannot run yet.</summary>
/// <param name="Bytes">The file's content.</param>
/// <param name="All">All routers of this host.</param>
/// <param name="Waiting">Why each router that waits for an interface or address does so, by its name.</param>
internal sealed record RouterFile(byte[] Bytes, ResolvedVrrpConfig All, ValueMap<string> Waiting)
{
    /// <summary>The routers that can run now.</summary>
    public ResolvedVrrpConfig Runnable => All.Without([.. Waiting.Keys]);

    /// <summary>What the guard passes to the VRRP process: a line with the names of the waiting routers, then the
    /// file.</summary>
    public byte[] Source => [.. Encoding.UTF8.GetBytes($"{string.Join(' ', Waiting.Keys)}\n"), .. Bytes];

    /// <summary>Returns the runnable routers of a <see cref="Source"/>; null if it is invalid.</summary>
    public static ResolvedVrrpConfig? Resolve(byte[] source, string fileName, string host)
    {
        var end = Array.IndexOf(source, (byte)'\n');
        return end >= 0 && VrrpReader.ReadFile(fileName, source[(end + 1)..], isClusterFile: true)
            .Section is { } section
            ? VrrpConfigResolver.Of(section, host, null).Plan?.Without(
                Encoding.UTF8.GetString(source, 0, end).Split(' '))
            : null;
    }
}
