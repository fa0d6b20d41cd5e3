using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>What an attempt to unfence a node relies on. If any of it changes, the node may have been fenced meanwhile,
/// so the attempt is discarded and a new one begins.</summary>
/// <param name="Epoch">The active epoch.</param>
/// <param name="Incarnation">The node's incarnation in the CIB.</param>
/// <param name="Digest">The digest of the node's devices.</param>
/// <param name="LastFencing">The ID of the last request to fence the node; empty if there is none.</param>
/// <param name="LateExecutor">The node on which the agent of a canceled request still runs; empty if none.</param>
public sealed record UnfencingBasis(
    long Epoch, string Incarnation, string Digest, string LastFencing, string LateExecutor);

/// <summary>Decides how a node unfences itself. Pure functions.</summary>
/// <remarks>
/// <para>Only the node itself runs <c>on</c>. On another node, <c>fence_scsi</c> would replace that node's key.</para>
/// <para>A node runs <c>on</c> only in an active epoch, and not while it is being fenced. Otherwise it could undo its
/// own fencing.</para>
/// <para>A node runs <c>on</c> only while it runs no resources. A file system that stayed mounted through a fencing
/// would otherwise write its outdated cache to the disk. A node with resources only verifies its key, and stops them if
/// the key is missing.</para>
/// <para>The key is verified on each disk separately, because the agents report "on" if any one disk has it.</para>
/// <para>A node waits while another member runs resources without a key. The first <c>on</c> reserves the disk, which
/// would make that member's writes fail.</para>
/// </remarks>
public static class UnfencingRules
{
    private const string On = "on";
    private const string Status = "status";

    /// <summary>Returns the basis for unfencing a node, or null if it must not be unfenced now.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="epoch">The active epoch.</param>
    /// <param name="self">The name of this node.</param>
    /// <param name="daemon">The ID of this daemon.</param>
    /// <param name="digest">The digest of this node's devices.</param>
    public static UnfencingBasis? BasisOf(Cib cib, long epoch, string self, string daemon, string digest)
    {
        var last = cib.Status.Fencing.LastOrDefault(record => record.Target == self && record.Action != On);
        return last is not { State: FencingState.Pending }
            && cib.Status.Find(self) is { IsProcessUp: true, Join: "member" } state
            && state.Incarnation.StartsWith($"{daemon}.", StringComparison.Ordinal)
                ? new UnfencingBasis(
                    epoch, state.Incarnation, digest, last?.Id ?? "",
                    LateFencing.ImminentResets(cib.Status).FirstOrDefault(one => one.Target == self).Executor ?? "")
                : null;
    }

    /// <summary>Returns the members that may be running resources, according to the CIB.</summary>
    public static ValueList<string> BusyNodes(Cib cib) => cib.Status.Nodes
        .Where(state => state.IsMember == true && ActivityChecks.PossiblyRunning(state).Any())
        .Select(state => state.Name).ToValueList();

    /// <summary>Returns the agent calls of one attempt, in order.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="self">The name of this node.</param>
    /// <param name="isBusy">True if resources may be running on this node.</param>
    public static ValueList<FenceRequest> Calls(Cib cib, string self, bool isBusy)
    {
        var configuration = cib.Configuration;
        var devices = StorageFencing.DevicesOf(configuration, self);
        var own = devices.SelectMany(device => Queries(configuration, device, self));
        if (UnfencingReport.Of(cib, devices, self).State == UnfencingState.Ready)
        {
            return own.ToValueList();
        }

        // A key can be left from before a reboot. The monitor of fence_scsi fails unless "on" has run since.
        return isBusy
            ? [.. own, .. devices.Select(device => CallOf(configuration, device, OperationName.Monitor, self) with { Target = "" })]
            :
            [
                .. from peer in BusyNodes(cib)
                   from device in StorageFencing.DevicesOf(configuration, peer).Where(StorageFencing.UsesKeys)
                   from query in Queries(configuration, device, peer)
                   select query,
                .. devices.Select(device => CallOf(configuration, device, On, self)),
            ];
    }

    /// <summary>True if a call gives this node access to the storage.</summary>
    public static bool Registers(FenceRequest call) => call.Action == On;

    /// <summary>Returns the report that ends an attempt after a call, or null if the attempt continues.</summary>
    /// <param name="known">This node's committed report.</param>
    /// <param name="self">The name of this node.</param>
    /// <param name="call">The call that has ended.</param>
    /// <param name="result">Its result.</param>
    public static UnfencingReport? After(UnfencingReport known, string self, FenceRequest call, FenceResult result)
    {
        if (!result.Succeeded)
        {
            // A query that fails proves nothing about the key.
            return call.Action == Status && call.Target == self
                && known.State is UnfencingState.Ready or UnfencingState.CutOff
                    ? known
                    : Failed(known, $"the action '{call.Action}' of fence device {call.DeviceId} failed ({result.Text})");
        }

        var where = call.Parameters.GetValueOrDefault(StorageFencing.DisksParameter) ?? $"the disks of fence device {call.DeviceId}";
        return call.Action != Status || result.Text != "off" ? null
            : call.Target == self ? known with { State = UnfencingState.CutOff, Problem = $"its SCSI reservation key is not registered with {where}" }
            : Failed(known, $"unfencing it now would block the disk writes of {call.Target}, which already runs resources but has not registered its own SCSI reservation key with {where}");
    }

    /// <summary>Returns the report of a node whose key may be about to be removed.</summary>
    public static UnfencingReport WhileAgentRuns(UnfencingReport known, string executor) =>
        known.State == UnfencingState.CutOff ? known
        : Failed(known, $"a fence agent that {executor} started earlier to fence this node is still running and could revoke the storage access again");

    private static UnfencingReport Failed(UnfencingReport known, string problem) =>
        known with { State = UnfencingState.Failed, Problem = problem };

    private static IEnumerable<FenceRequest> Queries(Configuration configuration, Primitive device, string node)
    {
        var all = CallOf(configuration, device, Status, node);
        return StorageFencing.UsesKeys(device) && StorageFencing.DisksOf(all.Parameters) is { IsEmpty: false } disks
            ? disks.Select(
                disk => all with { Parameters = all.Parameters.SetItem(StorageFencing.DisksParameter, disk) })
            : [all];
    }

    private static FenceRequest CallOf(Configuration configuration, Primitive device, string action, string node)
    {
        var parameters = StorageFencing.ParametersFor(configuration, device, node);
        return new FenceRequest
        {
            DeviceId = device.Id,
            Agent = device.Agent!,
            Action = action,
            Target = node,
            Parameters = parameters,
            Timeout = FencingDevices.TimeoutOf(action, parameters, configuration),
        };
    }
}
