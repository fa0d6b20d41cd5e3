using Ha.Daemon.HostChecks;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Storage;

/// <summary>Finds out, without changing anything, why this host must not prepare a <see cref="Volume"/>.</summary>
internal static class VolumeInspection
{
    private const string StartOver = "To prepare it again, see \"Start over on one host\" in /usr/share/doc/ha/docs/storage.md.";

    /// <summary>Returns the problem as whole sentences, or null.</summary>
    public static async Task<string?> Problem(Volume volume, string self, IHostReader host) =>
        OfNames(volume, self, host) ?? OfDirectory(volume, host) ?? await OfDisk(volume, host);

    /// <summary>Returns why the state of the cluster forbids the preparation, or null.</summary>
    public static string? OfCluster(Volume volume, string self, Cib cib, IHostReader host)
    {
        var isInUse = cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Any(one =>
            one.Agent?.Type == DrbdNames.Agent && one.Parameters.EffectiveValue("drbd_resource") == volume.Name);
        if (isInUse && IsUnfinished(volume, host))
        {
            return $"The preparation of {volume.Name} on this host did not finish, but the cluster may have used it since. {StartOver}";
        }

        var first = cib.Status.Nodes.FirstOrDefault(
            node => node.Name != self && node.Attributes.FindFirst(volume.FirstAttribute) is not null);
        return volume.IsFirst && first is not null
            ? $"{first.Name} has already prepared {volume.Name} with --first, and DRBD cannot join two copies that both have content. Leave out --first here. "
                + $"If you have removed the volume from {first.Name}, restart ha there first."
            : null;
    }

    /// <summary>True if an earlier preparation of the volume has neither finished nor been taken back.</summary>
    public static bool IsUnfinished(Volume volume, IHostReader host) => Exists(volume.UnfinishedMark, host);

    private static string? OfNames(Volume volume, string self, IHostReader host)
    {
        if (volume.Hosts.All(one => one.Name != self))
        {
            return $"This node ({self}) is not one of the two that replicate the volume. Run the command on those.";
        }

        if (host.Read("/proc/sys/kernel/hostname").Trim() is var name && name != self)
        {
            return $"DRBD knows a host by its host name, which is {name}, but the node is named {self}. Run 'hostnamectl set-hostname {self}'.";
        }

        var isTaken = DrbdConfiguration.Read(host, DrbdConfiguration.DefaultPath).Has(volume.Name)
            || Exists(volume.ResourceFile, host) || Exists(volume.Device, host) || Exists(volume.Image, host);
        return isTaken ? $"This host already has the DRBD resource {volume.Name}, or its device or file. For a further volume, give both hosts another --number. {StartOver}" : null;
    }

    private static string? OfDirectory(Volume volume, IHostReader host)
    {
        var directory = volume.Directory;
        bool IsInside(string path) => $"{path}/".StartsWith($"{directory}/", StringComparison.Ordinal);
        if (host.Resolve(directory) is var target && target != directory)
        {
            return $"{directory} is a symbolic link. Name its target, {target}.";
        }

        if (volume.IsFirst && !Exists(directory, host))
        {
            return $"{directory} does not exist. Correct the path, or create the directory to start with an empty volume.";
        }

        if (Exists(volume.Aside, host))
        {
            return $"{volume.Aside} exists, and the directory's content would be kept there. Rename it.";
        }

        if (((string[])[volume.Image, volume.ResourceFile, "/var/lib/ha", "/usr", "/dev", "/run"]).Any(IsInside))
        {
            return $"The host needs {directory} before it can mount the volume. Name the application's own directory.";
        }

        var points = host.Read("/proc/self/mounts").Split('\n').Select(line => line.Split(' ').ElementAtOrDefault(1));
        if (points.OfType<string>().FirstOrDefault(IsInside) is { } point)
        {
            return $"A file system is mounted at {point}. Unmount it, and remove it from /etc/fstab.";
        }

        return (
            from process in host.List("/proc")
            where process.All(char.IsAsciiDigit) && process != $"{Environment.ProcessId}"
            let links = host.List($"/proc/{process}/fd").Select(file => $"fd/{file}").Append("cwd")
            where links.Any(link => IsInside(host.Resolve($"/proc/{process}/{link}")))
            select $"The process {process} ({host.Read($"/proc/{process}/comm").Trim()}) uses {directory}, and its changes would be lost. Stop it first.")
            .FirstOrDefault();
    }

    // wipefs without options only lists the signatures.
    private static async Task<string?> OfDisk(Volume volume, IHostReader host)
    {
        if (volume.Disk is not { } disk)
        {
            return null;
        }

        if (await host.Query("lsblk", ["--noheadings", "--output", "NAME", disk], default) is not { } parts)
        {
            return $"{disk} is not a block device. To store the volume in a file, use --size instead of --disk.";
        }

        if ((await host.Query("lsblk", ["--noheadings", "--output", "MOUNTPOINT", disk], default))?.Trim() is [_, ..] used)
        {
            return $"{disk} is in use ({used.Split('\n')[0]}). Choose an empty disk.";
        }

        var found = await host.Query("wipefs", ["--noheadings", "--output", "TYPE", disk], default);
        return found?.Trim() is "" && !parts.Trim().Contains('\n') ? null
            : $"{disk} is not empty ({found?.Trim().Split('\n')[0] ?? "it cannot be read"}). If you no longer need its content, erase it with 'wipefs --all {disk}'.";
    }

    private static bool Exists(string path, IHostReader host) =>
        host.List(Path.GetDirectoryName(path)!).Contains(Path.GetFileName(path));
}
