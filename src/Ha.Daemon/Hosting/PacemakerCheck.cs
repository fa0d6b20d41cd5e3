using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Detects a running Pacemaker. Two cluster managers on one host would start and fence
/// independently of each other.</summary>
internal static class PacemakerCheck
{
    // This list is specific to the network namespace, so Pacemaker in a container does not count.
    private const string Sockets = "/proc/net/unix";

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Refuses the start or logs a warning if Pacemaker is running.</summary>
    /// <remarks>A daemon that has inherited resources must start, or its node would be fenced. With the embedded
    /// engine, Pacemaker may belong to another cluster.</remarks>
    /// <exception cref="IOException">The daemon must not start.</exception>
    public static void Run(bool isEmbedded, bool inheritsResources, Action<string> warn) =>
        Run(File.Exists(Sockets) ? File.ReadLines(Sockets) : [], isEmbedded, inheritsResources, warn);

    /// <summary>Does the same for the given lines of /proc/net/unix.</summary>
    public static void Run(IEnumerable<string> sockets, bool isEmbedded, bool inheritsResources, Action<string> warn)
    {
        if (!IsListed(sockets))
        {
            return;
        }

        if (!isEmbedded && !inheritsResources)
        {
            throw new IOException("Pacemaker is running on this host, and it would manage the same corosync cluster as ha. To replace Pacemaker, run 'ha takeover'. "
                + "If you have done that already, run 'systemctl mask --now pacemaker'");
        }

        warn("Pacemaker is running on this host. If it manages the same resources as ha, those resources can be started twice. Stop either Pacemaker or ha.");
    }

    /// <summary>True if Pacemaker runs and may manage the same resources. Debian starts an empty Pacemaker when it
    /// installs some agents, which is harmless beside the embedded engine.</summary>
    public static bool Competes(bool isEmbedded, IHostReader host) =>
        (!isEmbedded || host.Read(PacemakerFiles.CibFile).Contains("<primitive", StringComparison.Ordinal))
        && IsListed(host.Read(Sockets).Split('\n'));

    // libqb pads the name of an abstract socket with zero bytes, which the list shows as @.
    private static bool IsListed(IEnumerable<string> sockets) => sockets.Any(line => line.TrimEnd('@') is var name
        && (name.EndsWith(" @pacemakerd", StringComparison.Ordinal)
            || name.EndsWith("/pacemakerd", StringComparison.Ordinal)));
}
