using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api;

/// <summary>A change that an administrator requested, with the options that <see cref="ChangeGuard"/> needs to check
/// it.</summary>
/// <param name="Change">The change.</param>
/// <param name="Allowed">The resources that may stop or move: those that the command names, and those given with
/// --allow. Null allows all, for commands about a whole node.</param>
/// <param name="IsDryRun">True for --dry-run.</param>
/// <param name="IsForced">True for --yes. The change is then accepted even if it disrupts other resources or the
/// requested state cannot be reached.</param>
internal sealed record GuardedChange(CibChange Change, HashSet<string>? Allowed, bool IsDryRun, bool IsForced);

/// <summary>The decision of <see cref="ChangeGuard"/>.</summary>
internal abstract record GuardVerdict
{
    private GuardVerdict() { }

    /// <summary>The cluster would reject the change.</summary>
    public sealed record Invalid(string Reason) : GuardVerdict;

    /// <summary>The result of a dry run: the planned actions, the resources outside the allowed set that would stop or
    /// move, and why the requested state cannot be reached (null if it can).</summary>
    public sealed record DryRun(PlanReply Plan, IReadOnlyList<string> Disturbed, string? WhyUnreachable)
        : GuardVerdict;

    /// <summary>The change would stop or move resources that the administrator did not name.</summary>
    public sealed record Disturbs(IReadOnlyList<string> Resources) : GuardVerdict;

    /// <summary>The change is valid, but the scheduler could not reach the requested state.</summary>
    public sealed record Unreachable(string Reason) : GuardVerdict;

    /// <summary>The change may be sent to the cluster.</summary>
    public sealed record Accepted : GuardVerdict;
}

/// <summary>Decides whether a change may be sent to the cluster. The command line and the web UI both call it, and each
/// turns the verdict into its own message and exit code.</summary>
internal static class ChangeGuard
{
    /// <summary>Returns why a cleanup must wait, or null. It would delete the records of a live migration, and the
    /// target could then be probed before the resource has arrived there.</summary>
    public static string? WhyCleanupMustWait(Cib cib, CibChange change, long now)
    {
        if (change is not CibChange.Cleanup)
        {
            return null;
        }

        static int CountOf(Cib state, string id) => state.Status.Nodes.Count(node => node.HistoryOf(id) is not null);
        var after = CibChanges.Apply(cib, change).Cib;
        var running = cib.Status.Nodes.SelectMany(node => node.History).SelectMany(history => history.Entries
            .Where(entry => entry.Status == OperationStatus.Pending)
            .Select(entry => (Task: entry.Operation, history.ResourceId)));
        return PolicyEngine.Plan(cib, now, withReasons: false).Graph.Actions
            .Select(action => (action.Task, action.ResourceId)).Concat(running)
            .FirstOrDefault(step => step.Task is OperationName.MigrateTo or OperationName.MigrateFrom
                && CountOf(after, step.ResourceId) < CountOf(cib, step.ResourceId)) is { ResourceId: { } id }
            ? $"{id} is being migrated, and a cleanup now could leave it running on two nodes. Try again when the migration has finished."
            : null;
    }

    /// <summary>Applies the change to a copy of the CIB and checks the resulting plan.</summary>
    /// <param name="cib">The node's committed state.</param>
    /// <param name="isActive">True if the node is in an active epoch.</param>
    /// <param name="request">The change and its options.</param>
    /// <param name="now">The current time in Unix seconds, for evaluating time-based rules.</param>
    public static GuardVerdict Check(Cib cib, bool isActive, GuardedChange request, long now)
    {
        var change = request.Change;
        if (request.IsDryRun && !isActive && change is CibChange.ConfirmOff off)
        {
            return new GuardVerdict.DryRun(PreviewView.OfConfirmationWithoutQuorum(cib, off, now), [], null);
        }

        // The scheduler would move the instances, not the promoted role.
        if (change is CibChange.RequestMove { ResourceId: var moved }
            && cib.Configuration.Resources.FirstOrDefault(top => top is Clone { IsPromotable: true } && top.Id != moved
                && ResourceTree.Of(top).Any(part => part.Id == InstanceId.ResourceOf(moved))) is { } clone)
        {
            return new GuardVerdict.Invalid(
                $"{moved} is part of the promotable clone {clone.Id}. To switch over, run 'ha move {clone.Id}'.");
        }

        // A preview runs the scheduler twice, so it is skipped when nothing would use it.
        var preview = request.IsDryRun || request is { IsForced: false, Allowed: not null }
            ? PreviewView.Of(cib, change, now) : null;
        var refusal = DatabaseRecords.Refusal(cib, change) ?? preview?.Refusal
            ?? MaskedValues.Refusal(cib.Configuration, change) ?? CibChanges.Apply(cib, change).Refusal;

        // Without an active epoch, the CIB may still show a failed node as online. A manual confirmation that the node
        // is off must not be rejected because of that stale status.
        if (refusal.Length > 0 && (isActive || change is not CibChange.ConfirmOff))
        {
            return new GuardVerdict.Invalid(refusal);
        }

        var disturbed = request.Allowed is { } allowed ? preview?.Disturbed(allowed) ?? [] : [];
        if (request.IsDryRun)
        {
            return new GuardVerdict.DryRun(
                preview!.Reply, disturbed, FeasibilityView.WhyUnachievable(cib, change, now));
        }

        if (request.IsForced)
        {
            return new GuardVerdict.Accepted();
        }

        if (disturbed.Count > 0)
        {
            return new GuardVerdict.Disturbs(disturbed);
        }

        return FeasibilityView.WhyUnachievable(cib, change, now) is { } reason
            ? new GuardVerdict.Unreachable(reason) : new GuardVerdict.Accepted();
    }
}
