using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>The first line of <c>ha why</c> and the cause that it names.</summary>
/// <param name="Text">One sentence with the resource's state, the cause code and its description.</param>
/// <param name="Main">The decisive cause; null if the resource is in its desired state.</param>
internal sealed record WhyAnswer(string Text, CauseReply? Main)
{
    /// <summary>Explains a resource's overall state.</summary>
    public static WhyAnswer Of(ReplicaView view, ResourcePlan resource)
    {
        if (view.Epoch is EpochState.Inactive inactive)
        {
            return OfInactive(view, inactive, resource);
        }

        if (resource.Code.Length > 0)
        {
            var first = resource.Reasons.FirstOrDefault(reason => reason.Code == resource.Code);
            var origin = string.IsNullOrEmpty(resource.Origin.File) ? first?.Origin ?? Origin.None : resource.Origin;
            return With(
                resource, "", new CauseReply(
                    resource.Code, first?.Node ?? "", DetailedText(view, resource), SourceText.Of(origin)));
        }

        return new WhyAnswer(
            resource switch
            {
                { FailedOn.IsEmpty: false } => $"{PlacementText(resource)}.",
                { ActiveOn.IsEmpty: false, AssignedTo: { } node } when resource.ActiveOn.Contains(node) =>
                    $"{PlacementText(resource)}, as wanted.",
                { AssignedTo: { } node } => $"{PlacementText(resource)}, and goes to {node}.",
                _ => $"{PlacementText(resource)}.",
            },
            null);
    }

    /// <summary>Explains why a resource does or does not run on one node.</summary>
    public static WhyAnswer OfNode(ReplicaView view, ResourcePlan resource, string node)
    {
        if (!view.IsActive || resource.ActiveOn.Contains(node) || AppliesToAllNodes(resource.Code))
        {
            return Of(view, resource);
        }

        // Report a ban on this node if there is one. Otherwise report why the resource cannot run anywhere, or why
        // another node was chosen.
        var own = resource.Reasons
            .Where(reason => reason.Node == node && reason.Score.IsBan)
            .OrderBy(reason => IsAboutNode(reason.Code) ? 0 : reason.Code == resource.Code ? 1 : 2)
            .FirstOrDefault();
        var cause = own is not null ? CauseOf(own, TextOf(own))
            : resource.AssignedTo is null || resource.AssignedTo == node ? Of(view, resource).Main
            : CompareNodes(resource, resource.AssignedTo, node);
        return cause is null
            ? new WhyAnswer($"{PlacementText(resource)}; it goes to {node}.", null)
            : With(resource, $"; not on {node}", cause);
    }

    private static bool AppliesToAllNodes(string code) => code is Cause.TargetStopped or Cause.StopAll or Cause.Removed
        or Cause.Unmanaged or Cause.MaintenanceCluster or Cause.MaintenanceResource;

    private static bool IsAboutNode(string code) => code is Cause.NodeDrained or Cause.NodeOffline or Cause.NodeUnclean
        or Cause.NodePending or Cause.NodeShuttingDown or Cause.MaintenanceNode or Cause.OnFailStandby;

    // Explains why the chosen node won: the largest score component, or the tie-break if the scores are equal.
    private static CauseReply CompareNodes(ResourcePlan resource, string chosen, string node)
    {
        var part = resource.Reasons
            .Where(reason => (reason.Node == chosen && reason.Score > Score.Zero)
                || (reason.Node == node && reason.Score < Score.Zero))
            .OrderByDescending(reason => Math.Abs((long)reason.Score.Value))
            .FirstOrDefault();
        var scores = $"{chosen} has {resource.Scores.GetValueOrDefault(chosen)}, {node} {resource.Scores.GetValueOrDefault(node)}";
        return part is null || resource.Scores.GetValueOrDefault(chosen) == resource.Scores.GetValueOrDefault(node)
            ? new CauseReply(
                Cause.TieBroken, node, $"{scores}: equal scores, so fewer resources, then where it is, then the name decide",
                "")
            : CauseOf(part, $"{TextOf(part)} gives {part.Node} {Signed(part.Score)}; {scores}");
    }

    // Without an active epoch the cluster's current state is unknown, so explain what this node does.
    private static WhyAnswer OfInactive(ReplicaView view, EpochState.Inactive inactive, ResourcePlan resource)
    {
        if (HealthRules.UnloggedFailures(view).FirstOrDefault() is { } failed)
        {
            return With(
                resource, $" (what {view.Self} knew last)",
                new CauseReply(
                    Cause.WaitsForFencing, failed.Target, $"fencing of {failed.Target} failed: {failed.Error}", ""));
        }

        if (inactive.HasVotes)
        {
            return With(
                resource, $" (what {view.Self} knew last)",
                new CauseReply(Cause.NodePending, view.Self, $"{view.Self} is in no active epoch: {inactive.Reason}", ""));
        }

        var policy = view.Cib.Configuration.Properties
            .SelectMany(set => set.Values)
            .Where(pair => pair.Name == "no-quorum-policy")
            .Select(pair => (NameValue?)pair)
            .FirstOrDefault();
        var (code, then) = policy?.Value switch
        {
            "freeze" => (Cause.NoQuorumFreeze, "what runs there goes on, nothing new is started"),
            "ignore" => (Cause.NoQuorumFreeze, "without an epoch nothing new is started, whatever no-quorum-policy says"),
            "demote" => (Cause.NoQuorumDemote, "what runs there is stopped"),
            _ => (Cause.NoQuorumStop, "what runs there is stopped"),
        };
        return With(
            resource, $" (what {view.Self} knew last)",
            new CauseReply(
                code, view.Self, $"{view.Self} sees no majority of the votes: {then}", policy?.Origin.ToString() ?? ""));
    }

    private static WhyAnswer With(ResourcePlan resource, string more, CauseReply cause)
    {
        var text = StepView.WithSource($"{cause.Code}: {cause.Text}", cause.Source);
        return new WhyAnswer($"{PlacementText(resource)}{more}: {text}{(text.EndsWith('?') ? "" : ".")}", cause);
    }

    // Expands the scheduler's reason text with details from the CIB.
    private static string DetailedText(ReplicaView view, ResourcePlan resource)
    {
        if (resource.Code is Cause.WaitsForFencing or Cause.NodeUnclean)
        {
            var failed = view.Cib.Status.Fencing.LastOrDefault(record =>
                resource.Text.Contains($"{record.Target} is ", StringComparison.Ordinal));
            return failed is { State: FencingState.Failed }
                ? $"{resource.Text}; fencing failed: {failed.Error}"
                : resource.Text;
        }

        if (resource.Code == Cause.Running)
        {
            return resource.Text + DescribePending(view, resource);
        }

        return resource.Code switch
        {
            Cause.MaintenanceCluster => "the cluster is paused: nothing is started, stopped or watched",
            Cause.MaintenanceNode => $"{string.Join(" and ", resource.ActiveOn)} is in maintenance: nothing there is touched",
            Cause.MaintenanceResource => "it is in maintenance: it is not touched, and not watched",
            Cause.Unmanaged => "is-managed is false: it is watched, and not started, stopped or moved",
            Cause.Location => resource.Text.Replace(": ", ": constraint ", StringComparison.Ordinal) + ByRule(view, resource),
            Cause.AntiColocation when WhyNext.OnlyDrained(view, resource).ToList() is [_, ..] drained =>
                $"{resource.Text}; {string.Join(" and ", drained)}, where it could run, {(drained.Count == 1 ? "is" : "are")} drained",
            _ => resource.Text,
        };
    }

    // For a rule-based location constraint, returns a phrase that names the rule's inputs, such as the date or a node
    // attribute. These are what must change to lift the constraint.
    private static string ByRule(ReplicaView view, ResourcePlan resource)
    {
        var constraint = view.Cib.Configuration.Constraints.OfType<LocationConstraint>()
            .FirstOrDefault(one => resource.Text.EndsWith($": {one.Id}", StringComparison.Ordinal));
        var tests = constraint?.Rules.SelectMany(TestsOf).Distinct(StringComparer.Ordinal).ToList() ?? [];
        return tests.Count == 0 ? "" : $", by its rule on {string.Join(" and ", tests)}";
    }

    private static IEnumerable<string> TestsOf(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.SelectMany(TestsOf),
        DateExpression => ["the date"],
        AttributeExpression { Attribute: "#uname" } => ["the node's name"],
        AttributeExpression attribute => [$"attribute {attribute.Attribute}"],
        _ => [],
    };

    // Describes the resource's pending operation: when it started and why the previous attempt failed. An operation
    // that keeps failing is pending nearly all the time, so its error would otherwise not be shown.
    private static string DescribePending(ReplicaView view, ResourcePlan resource)
    {
        var history = view.Cib.Status.Nodes
            .Where(node => resource.Text.EndsWith($" on {node.Name}", StringComparison.Ordinal))
            .SelectMany(node => node.History)
            .FirstOrDefault(history => history.ResourceId == resource.Id
                || resource.Id.StartsWith($"{history.ResourceId}:", StringComparison.Ordinal));
        if (history?.Entries.FirstOrDefault(entry => entry.Status == OperationStatus.Pending) is not { } pending)
        {
            return "";
        }

        var since = DateTimeOffset.FromUnixTimeSeconds(pending.LastRun).ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        var failure = history.Entries.LastOrDefault(entry => entry.Operation == pending.Operation
            && entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal) && entry.ExitReason.Length > 0);
        return (pending.LastRun > 0 ? $" since {since} UTC" : "")
            + (failure is null ? "" : $"; the last one failed: {failure.ExitReason}");
    }

    private static string TextOf(Reason reason) =>
        reason.Code == Cause.Location ? $"constraint {reason.Text}" : reason.Text;

    private static string PlacementText(ResourcePlan resource) => resource.ActiveOn.IsEmpty
        ? $"{resource.Id} is stopped"
        : resource.FailedOn == resource.ActiveOn ? $"{resource.Id} has failed on {string.Join(" and ", resource.FailedOn)}"
        : $"{resource.Id} is started on {string.Join(" and ", resource.ActiveOn)}";

    private static CauseReply CauseOf(Reason reason, string text) =>
        new(reason.Code, reason.Node, text, SourceText.Of(reason.Origin));

    private static string Signed(Score score) => score.Value > 0 ? $"+{score}" : score.ToString();
}
