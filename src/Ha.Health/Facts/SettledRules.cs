using Ha.Actors.Replication;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Health.Facts;

/// <summary>Decides whether the cluster has finished its work. Pure functions.</summary>
/// <remarks>Only the coordinator's plan is carried out. A node of the same release computes the same plan, but another
/// release may want an action that the coordinator will never start, or lack one that it will. Such a node goes by what
/// the coordinator does, because older releases do not publish their plan.</remarks>
internal static class SettledRules
{
    /// <summary>A coordinator starts an action that is ready well within this time.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(2);

    /// <summary>Returns true if the coordinator will start no further action.</summary>
    /// <param name="view">The committed state.</param>
    /// <param name="plan">This node's plan for it.</param>
    /// <param name="isLogQuiet">True if no change for which <see cref="IsActivity"/> holds was committed during
    /// <see cref="QuietTime"/>.</param>
    public static bool HasNothingToStart(ReplicaView view, Plan plan, bool isLogQuiet)
    {
        if (!FollowsOtherRelease(view))
        {
            return plan.IsSettled;
        }

        return isLogQuiet && !HasWorkInProgress(view.Cib)
            && plan.Graph.Actions.All(action => action.Hold.Length == 0 && action.Kind != ActionKind.Fence);
    }

    /// <summary>Returns true if the coordinator runs another version than this node.</summary>
    public static bool FollowsOtherRelease(ReplicaView view) => view.Epoch is EpochState.Active active
        && NodeBuild.Of(view.Cib.Status.Find(active.Coordinator)) != NodeBuild.Of(view.Cib.Status.Find(view.Self));

    /// <summary>Returns false for the changes that agents and daemons also make in an idle cluster.</summary>
    public static bool IsActivity(CibChange change) => change switch
    {
        CibChange.SetProperty set => RecordRegistry.Find(RecordScope.Cluster, set.Name) is null,
        _ => change is not (CibChange.SetAttribute { IsPermanent: false } or CibChange.CheckDigest),
    };

    /// <summary>Returns true if an operation, a fencing, a move or a restart is in progress.</summary>
    public static bool HasWorkInProgress(Cib cib) => !cib.Status.Moves.IsEmpty
        || RestartRequests.Of(cib.Configuration).Any()
        || cib.Status.Fencing.Any(record => record.State == FencingState.Pending)
        || cib.Status.Nodes.SelectMany(state => state.History).SelectMany(history => history.Entries)
            .Any(entry => entry.Status == OperationStatus.Pending)
        || cib.Status.Nodes.Any(state => state is { IsProcessUp: true, Join: "member" }
            && UnfencingReport.Of(cib, state.Name).State == UnfencingState.Pending);
}
