using Ha.Daemon.Hosting;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>Verifies that DRBD keeps the cluster from promoting outdated data. If only DRBD's own link fails, the
/// cluster fences no node, and DRBD's fence-peer handler must ban the promoted role from the peer.</summary>
internal static class DrbdInspection
{
    private const string Code = "HA2194";
    private const string Tools = "/run/ha/tools";

    /// <summary>Returns the problems of an <c>ocf:linbit:drbd</c> resource on this host.</summary>
    /// <param name="parameters">The resource's parameters.</param>
    /// <param name="mounted">The devices of the cluster's <c>Filesystem</c> resources.</param>
    /// <param name="self">This host's node name.</param>
    /// <param name="host">This host.</param>
    public static IEnumerable<HostFinding> Of(
        ValueMap<string> parameters, IReadOnlyList<string> mounted, string self, IHostReader host)
    {
        if (parameters.GetValueOrDefault("drbd_resource") is not { Length: > 0 } name)
        {
            yield break;
        }

        var file = parameters.GetValueOrDefault("drbdconf") ?? DrbdConfiguration.DefaultPath;
        var drbd = DrbdConfiguration.Read(host, file);
        if (!drbd.Has(name))
        {
            yield return new HostFinding(
                Code, $"{file} and the files that it includes do not define the DRBD resource {name}", "use the same DRBD configuration on both nodes");
            yield break;
        }

        foreach (var finding in drbd.Disks(name, self).SelectMany(disk => OfDisk(name, disk, mounted, host)))
        {
            yield return finding;
        }

        if (drbd.Value(name, "protocol").ToUpperInvariant() is ("A" or "B") and var protocol)
        {
            yield return new HostFinding(
                Code, $"the DRBD resource {name} uses protocol {protocol}, so a failover can lose acknowledged writes", "write 'protocol C;' in the DRBD configuration");
        }

        if (drbd.Value(name, "fencing") is "resource-and-stonith" or "resource-only")
        {
            var unfence = $"{drbd.Value(name, "unfence-peer")} {drbd.Value(name, "after-resync-target")}";
            foreach (var finding in OfHandler(name, "fence-peer", drbd.Value(name, "fence-peer"), host)
                .Concat(OfHandler(name, "unfence-peer", unfence, host)))
            {
                yield return finding;
            }
        }
        else if (drbd.Value(name, "quorum") is "" or "off")
        {
            // DRBD 9's own quorum gives the same protection.
            yield return new HostFinding(
                Code, $"the DRBD resource {name} has no fencing policy, so a node with outdated data can be promoted after DRBD's replication link has failed",
                "write 'fencing resource-and-stonith;' in the DRBD resource's disk section (net section in DRBD 9), and set the fence-peer and unfence-peer handlers");
        }
    }

    // A write to DRBD's backing disk is not replicated, and DRBD does not notice it.
    private static IEnumerable<HostFinding> OfDisk(
        string resource, string disk, IReadOnlyList<string> mounted, IHostReader host) => mounted
        .Where(device => host.Resolve(device) == host.Resolve(disk))
        .Select(device => new HostFinding(
            Code, $"a Filesystem resource mounts {device}, which is the backing disk of the DRBD resource {resource}, so its writes are not replicated", "mount the DRBD device, such as /dev/drbd0"))
        .Concat(BootActivation.OfFileSystem(ValueMap<string>.Empty.SetItem("device", disk), host));

    // If the directory is empty too, DRBD is not installed, which the check of the agent reports.
    private static bool IsMissing(string script, IHostReader host) =>
        host.List(Path.GetDirectoryName(script) ?? "/") is [_, ..] names && !names.Contains(Path.GetFileName(script));

    private static IEnumerable<HostFinding> OfHandler(string resource, string handler, string command, IHostReader host)
    {
        var fix = $"write {handler} \"PATH={Tools}:$PATH /usr/lib/drbd/crm-{handler}.9.sh\"; in the DRBD resource's handlers section";
        if (command.Trim().Length == 0)
        {
            yield return new HostFinding(Code, $"the DRBD resource {resource} has a fencing policy, but no {handler} handler, so DRBD cannot tell the cluster which node is safe to promote", fix);
        }
        else if (command.Split([' ', ';']).FirstOrDefault(word => word.StartsWith("/usr/lib/drbd/", StringComparison.Ordinal)
            && IsMissing(word, host)) is { } script)
        {
            yield return new HostFinding(Code, $"the {handler} handler of {resource} runs {script}, which does not exist", fix);
        }
        else if (command.Contains(handler == "fence-peer" ? "crm-unfence-peer" : "crm-fence-peer", StringComparison.Ordinal))
        {
            yield return new HostFinding(Code, $"the {handler} handler of {resource} runs the script of the opposite handler", fix);
        }
        else if (command.Contains($"crm-{handler}", StringComparison.Ordinal)
            && !command.Contains(Tools, StringComparison.Ordinal)
            && host.List(PacemakerFiles.Originals).Count == 0)
        {
            yield return new HostFinding(
                Code,
                $"the {handler} handler of {resource} cannot reach the cluster, because {Tools} is not in its PATH "
                    + "(that directory has ha's versions of the Pacemaker tools)",
                $"install the package ha-pacemaker-tools, or {fix}") { PreventsTakeover = true };
        }
    }
}
