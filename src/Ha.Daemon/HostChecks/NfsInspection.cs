using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Daemon.HostChecks;

/// <summary>Verifies that the <c>nfsserver</c> agent can stop on this host.</summary>
/// <remarks>Where Debian's init script exists, the agent uses it instead of systemd's units, and then does not stop
/// nfsdcld. That daemon keeps a file open in the agent's bind mount on /var/lib/nfs.</remarks>
internal static class NfsInspection
{
    /// <summary>Returns the problems of an <c>ocf:heartbeat:nfsserver</c> resource on this host.</summary>
    public static async Task<IEnumerable<HostFinding>> Of(
        ValueMap<string> parameters, IHostReader host, CancellationToken cancel)
    {
        if (parameters.GetValueOrDefault("nfs_shared_infodir") is null or ""
            || !host.List("/etc/init.d").Contains(DistributionTable.Debian12.NfsInitScript))
        {
            return [];
        }

        var unit = await host.Query("systemctl", ["show", "-p", "LoadState,PartOf,BindsTo", "nfsdcld.service"], cancel) ?? "";
        return !unit.Contains("LoadState=loaded", StringComparison.Ordinal) || unit.Contains("nfs-server.service", StringComparison.Ordinal) ? [] :
        [
            new HostFinding(
                "HA2195", "nfsdcld.service does not stop with the NFS server, so the resource would fail to stop and this node would be fenced",
                "add PartOf=nfs-server.service to the [Unit] section with 'systemctl edit nfsdcld' on every node"),
        ];
    }
}
