using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Simulation.Fakes;

/// <summary>The SCSI persistent reservations of the cluster's shared disks, as <c>fence_scsi</c> uses them. A
/// registration belongs to the host that made it, and outlives a reboot.</summary>
/// <param name="world">The hosts' ground truth.</param>
public sealed class SimulatedReservations(Invariants.SimulatedWorld world)
{
    private readonly Dictionary<(string Disk, string Host), string> _keys = [];

    // The agent's file in /run, with the host's own key. It is valid for one boot.
    private readonly Dictionary<string, (int Boot, string Key)> _keyFiles = new(StringComparer.Ordinal);

    /// <summary>The hosts that cannot reach the disks.</summary>
    public HashSet<string> Disconnected { get; } = new(StringComparer.Ordinal);

    /// <summary>True if a host has a key on a disk.</summary>
    public bool IsRegistered(string host, string disk) => _keys.ContainsKey((disk, host));

    /// <summary>Erases all keys, as a restart of the storage can.</summary>
    public void Clear() => _keys.Clear();

    /// <summary>True if "on" has run on a host since it booted.</summary>
    public bool HasKeyFile(string host) => OwnKey(host) is not null;

    internal static bool IsUsedBy(FenceRequest request) =>
        request.Agent.Type is StorageFencing.ScsiAgent or StorageFencing.MultipathAgent;

    /// <summary>Carries out a call of the agent on a host.</summary>
    /// <param name="host">The host on which the agent runs.</param>
    /// <param name="request">The call.</param>
    /// <param name="isInterrupted">True if the call fails after the first disk.</param>
    internal FenceResult Run(string host, FenceRequest request, bool isInterrupted)
    {
        var key = request.Agent.Type == StorageFencing.ScsiAgent
            ? request.Parameters.GetValueOrDefault("key") : request.Target;
        var disks = StorageFencing.DisksOf(request.Parameters);
        var changed = disks.Take(isInterrupted ? 1 : disks.Count).ToList();
        var isOn = disks.Any(disk => HoldersOf(disk, key).Count > 0);
        var error = request.Action switch
        {
            OperationName.Monitor => HasKeyFile(host) ? "" : "Cannot open file",
            _ when key is null => "cannot get cluster name",
            _ when Disconnected.Contains(host) => "Cannot get registration keys",
            "status" => "",
            "on" => Register(host, key, changed),
            "off" => isOn ? Preempt(host, key, changed) : "",
            _ => "Unrecognised action",
        };
        error = error.Length == 0 && isInterrupted ? "the path to the disk has failed" : error;
        return new FenceResult(
            error.Length == 0, error.Length == 0 && request.Action == "status" && !isOn ? "off" : error, "", TimeSpan.Zero);
    }

    private string Register(string host, string key, List<string> disks)
    {
        _keyFiles[host] = (world[host].Boots, key);
        disks.ForEach(disk => _keys[(disk, host)] = key);
        return "";
    }

    private string Preempt(string host, string key, List<string> disks)
    {
        if (OwnKey(host) is not { } own)
        {
            return "Cannot open file";
        }

        foreach (var disk in disks.Where(disk => _keys.GetValueOrDefault((disk, host)) == own))
        {
            HoldersOf(disk, key).ForEach(holder => _keys.Remove((disk, holder)));
        }

        return disks.Exists(disk => HoldersOf(disk, key).Count > 0) ? "Failed to verify 1 device(s)" : "";
    }

    private string? OwnKey(string host) =>
        _keyFiles.TryGetValue(host, out var file) && file.Boot == world[host].Boots ? file.Key : null;

    private List<string> HoldersOf(string disk, string? key) =>
        [.. _keys.Where(pair => pair.Key.Disk == disk && pair.Value == key).Select(pair => pair.Key.Host)];
}
