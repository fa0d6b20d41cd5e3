using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Resources.Fencing;

/// <summary>The sbd daemon of a host, as its process titles show it. It consists of the inquisitor, which feeds the
/// watchdog, and one watcher for each disk.</summary>
/// <param name="ProcessId">The inquisitor's process ID.</param>
/// <param name="Slots">The number of the slot that is watched on each disk, by the disk's resolved path.</param>
internal sealed record SbdDaemon(string ProcessId, ValueMap<string> Slots)
{
    private const string Inquisitor = "sbd: inquisitor";
    private const string Watcher = "sbd: watcher: ";

    /// <summary>True if the daemon has its Pacemaker integration, and Pacemaker is not running.</summary>
    public bool WaitsForPacemaker { get; init; }

    /// <summary>Returns the running daemon, or null if there is none.</summary>
    public static SbdDaemon? Find(IHostReader host)
    {
        string? inquisitor = null;
        var slots = default(ValueMap<string>);
        var (watchesPacemaker, hasPacemaker) = (false, false);
        foreach (var id in host.List("/proc").Where(name => name.All(char.IsAsciiDigit)))
        {
            var title = TitleOf(host, id);
            watchesPacemaker |= title.StartsWith($"{Watcher}Pacemaker", StringComparison.Ordinal);
            hasPacemaker |= host.Read($"/proc/{id}/comm").TrimEnd() == "pacemakerd";
            if (title.StartsWith(Inquisitor, StringComparison.Ordinal))
            {
                inquisitor = id;
            }
            else if (title.StartsWith(Watcher, StringComparison.Ordinal)
                && title[Watcher.Length..].Split(" - slot: ") is [var disk, var rest])
            {
                slots = slots.SetItem(host.Resolve(disk), rest.Split(' ', '\0')[0]);
            }
        }

        return inquisitor is null ? null
            : new SbdDaemon(inquisitor, slots) { WaitsForPacemaker = watchesPacemaker && !hasPacemaker };
    }

    /// <summary>Returns the disks that a device writes its messages to.</summary>
    public static string[] DisksOf(Primitive device) =>
        (FencingDevices.ParametersOf(device).GetValueOrDefault("devices") ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Returns the names of a disk's slots by number; empty if the disk cannot be read.</summary>
    public static async Task<Dictionary<string, string>> SlotsOn(
        string disk, IHostReader host, CancellationToken cancel)
    {
        // The output has lines such as "0	n1	clear".
        var list = await host.Query("sbd", ["-d", disk, "list"], cancel) ?? "";
        return list.Split('\n')
            .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length >= 3).DistinctBy(words => words[0])
            .ToDictionary(words => words[0], words => words[1], StringComparer.Ordinal);
    }

    /// <summary>Returns why a daemon would miss a device's message, or an empty string if it would not.</summary>
    /// <remarks>A message counts as sent when it is on a majority of the disks, so half of them suffice for reading
    /// it.</remarks>
    public static string ProblemOf(SbdDaemon? daemon, Primitive device, IHostReader host)
    {
        if (daemon is null)
        {
            return "the sbd daemon is not running";
        }

        var disks = DisksOf(device);
        var missed = disks.Where(disk => !daemon.Slots.ContainsKey(host.Resolve(disk))).ToList();
        return missed.Count * 2 <= disks.Length ? "" : $"the sbd daemon does not watch the disk {string.Join(", ", missed)} for fencing requests";
    }

    /// <summary>True if this daemon has not exited.</summary>
    public bool IsRunning(IHostReader host) =>
        TitleOf(host, ProcessId).StartsWith(Inquisitor, StringComparison.Ordinal);

    /// <summary>True if the daemon has opened a watchdog device.</summary>
    public bool HasWatchdog(IHostReader host) => host.List($"/proc/{ProcessId}/fd").Any(descriptor =>
        Path.GetFileName(host.Resolve($"/proc/{ProcessId}/fd/{descriptor}")).StartsWith("watchdog", StringComparison.Ordinal));

    /// <summary>Returns the name of the slot that the daemon watches on a disk, or null if that is unknown.</summary>
    /// <param name="names">The result of <see cref="SlotsOn"/> for that disk.</param>
    public string? WatchedName(string disk, Dictionary<string, string> names, IHostReader host) =>
        Slots.GetValueOrDefault(host.Resolve(disk)) is { } number ? names.GetValueOrDefault(number) : null;

    // The name is read first, because reading the command line of a process that hangs in the kernel can block.
    private static string TitleOf(IHostReader host, string id) =>
        host.Read($"/proc/{id}/comm").StartsWith("sbd", StringComparison.Ordinal) ? host.Read($"/proc/{id}/cmdline") : "";
}
