using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>Checks fencing and unfencing by SCSI reservations (invariants S30 to S32 and L14).</summary>
internal sealed class StorageChecker(SimulatedCluster cluster) : Checker(cluster)
{
    // The disks that each host has registered with at any time.
    private readonly HashSet<(string Host, string Disk)> _everRegistered = [];

    // For each target, the last time at which an agent had removed its key from all disks.
    private readonly Dictionary<string, TimeSpan> _cutOffAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _requestedAt = new(StringComparer.Ordinal);

    // The hosts whose fencing is in the log, and which have started nothing since.
    private readonly HashSet<string> _fenced = new(StringComparer.Ordinal);
    private readonly HashSet<string> _judged = new(StringComparer.Ordinal);

    public override void UnfencingBegins(SimulatedHost by, FenceRequest request)
    {
        Cluster.Evaluated("S30");
        if (by.Name != request.Target)
        {
            Violate("S30", $"{by.Name} registers the key of {request.Target}");
        }

        if (by.Truth.Running.Except(by.Truth.FalselyStopped).FirstOrDefault() is { } resource)
        {
            Violate("S30", $"{by.Name} unfences itself while it runs {resource}");
        }

        if (by.ViewUpdatedAt != Now && (by.View is not { IsActive: true } view || view.Cib.Status.Fencing.Any(
            record => record.Target == by.Name && record.State == FencingState.Pending)))
        {
            Violate("S30", $"{by.Name} unfences itself without an active epoch, or while it is being fenced");
        }
    }

    public override void StorageChanged(SimulatedHost by, FenceRequest request, FenceResult result)
    {
        var disks = StorageFencing.DisksOf(request.Parameters);
        _everRegistered.UnionWith(
            disks.Where(disk => Cluster.Reservations.IsRegistered(by.Name, disk)).Select(disk => (by.Name, disk)));
        if (result.Succeeded && !disks.Any(disk => Cluster.Reservations.IsRegistered(request.Target, disk)))
        {
            _cutOffAt[request.Target] = Now;
        }
    }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        foreach (var committed in moved.Changes.Where(committed => committed.Refusal.Length == 0))
        {
            if (committed.Change is CibChange.RequestFencing { Record: var request })
            {
                _requestedAt.TryAdd(request.Id, Now);
            }
            else if (committed.Change is CibChange.RecordFencing { State: FencingState.Succeeded } done
                && done.Device.Split('+').Contains(Scenario.StorageDevice) && _judged.Add(done.RequestId)
                && moved.View.Cib.Status.Fencing.FirstOrDefault(one => one.Id == done.RequestId) is { } record)
            {
                CheckFenced(record);
            }
        }
    }

    public override void AgentBegins(SimulatedHost host, AgentRequest request)
    {
        if (request.Action is not (OperationName.Start or OperationName.Promote) || host.View is not { } view)
        {
            return;
        }

        foreach (var disk in DisksOf(view.Cib, host.Name))
        {
            Cluster.Evaluated("S31");
            if (!Cluster.Reservations.HasKeyFile(host.Name) || !_everRegistered.Contains((host.Name, disk))
                || (_fenced.Contains(host.Name) && !Cluster.Reservations.IsRegistered(host.Name, disk)))
            {
                Violate("S31", $"{request.Action} of {request.ResourceId} on {host.Name}, which is not unfenced for {disk}");
            }
        }

        _fenced.Remove(host.Name);
    }

    public override void AtEnd()
    {
        foreach (var host in Cluster.Hosts.Where(host => host.View is not null))
        {
            Cluster.Evaluated("L14", DisksOf(host.View!.Cib, host.Name).Any());
            if (DisksOf(host.View!.Cib, host.Name)
                .FirstOrDefault(disk => !Cluster.Reservations.IsRegistered(host.Name, disk)) is { } missing)
            {
                Violate("L14", $"{host.Name} has no key on {missing} after the cluster has recovered");
            }
        }
    }

    private static IEnumerable<string> DisksOf(Cib cib, string host) => StorageFencing
        .DevicesOf(cib.Configuration, host)
        .SelectMany(device => StorageFencing.DisksOf(device.Parameters.EffectiveValues()));

    private void CheckFenced(FencingRecord record)
    {
        _fenced.Add(record.Target);
        Cluster.Evaluated("S32");
        if (!_cutOffAt.TryGetValue(record.Target, out var at) || at < _requestedAt.GetValueOrDefault(record.Id))
        {
            Violate("S32", $"{record.Target} counts as fenced, but its key was not removed");
        }
    }
}
