using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Sources;
using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>The first line of <c>ha why</c> and the cause that it names.</summary>
/// <param name="Text">The resource's state and its cause, without the cause code.</param>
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
                PlacementText(resource) + (ResourceConditions.PlannedChange(resource) is { } change ? $" and {change}" : ""),
                new CauseReply(
                    resource.Code, first?.Node ?? "", DrainedText(view, resource) + DetailedText(view, resource),
                    SourceText.Of(origin)));
        }

        return new WhyAnswer(
            resource switch
            {
                { FailedOn.IsEmpty: false } => $"{PlacementText(resource)}.",
                { ActiveOn.IsEmpty: false, AssignedTo: { } node } when resource.ActiveOn.Contains(node) =>
                    $"{PlacementText(resource)}, as configured.",
                { AssignedTo: { } node } => $"{PlacementText(resource)} and will be started on {node}"
                    + $"{ResourceConditions.EarlierFailure(view.Cib, resource.Id, [node])}.",
                _ => $"{PlacementText(resource)}.",
            },
            null);
    }

    /// <summary>Explains why a resource does or does not run on one node.</summary>
    public static WhyAnswer OfNode(ReplicaView view, ResourcePlan resource, string node)
    {
        if (Witnesses.Contains(view.Cib.Configuration, node))
        {
            return new WhyAnswer($"{resource.Id} is not running on {node}: {node} is a witness, and runs no resources.", null);
        }

        if (view.IsActive && resource.ActiveOn.Contains(node) && PromotionBanOn(resource, node) is { } ban)
        {
            return With($"{resource.Id} runs on {node}, but cannot be promoted there", CauseOf(ban, ban.Text));
        }

        if (!view.IsActive || resource.ActiveOn.Contains(node) || AppliesToAllNodes(resource.Code))
        {
            return Of(view, resource);
        }

        // Report a ban on this node if there is one. Otherwise report why the resource cannot run anywhere, or why
        // another node was chosen.
        var own = BanOn(resource, node);
        var cause = own is not null ? CauseOf(own, CauseText.OnNode(node, own.Text) + RuleNote(view.Cib, own))
            : resource.AssignedTo is null || resource.AssignedTo == node ? Of(view, resource).Main
            : CompareNodes(resource, resource.AssignedTo, node);
        if (cause is null)
        {
            return Of(view, resource);
        }

        var answer = With($"{resource.Id} is not running on {node}", cause);
        return answer with { Text = $"{answer.Text} {PlacementText(resource)}." };
    }

    /// <summary>Returns the decisive ban of a resource from a node, or null. The node's own state comes first, because
    /// the bans that pass along colocations follow from it.</summary>
    public static Reason? BanOn(ResourcePlan resource, string node) => resource.Reasons
        .Where(reason => reason.Node == node && reason.Score.IsBan)
        .OrderBy(reason => IsAboutNode(reason.Code) ? 0 : reason.Code == resource.Code ? 1 : 2)
        .FirstOrDefault();

    /// <summary>Returns what bans the promoted role from a node, or null.</summary>
    public static Reason? PromotionBanOn(ResourcePlan resource, string node) => resource.PromotedOn.Contains(node)
        ? null
        : resource.Instances.Prepend(resource).SelectMany(one => one.PromotionReasons)
            .FirstOrDefault(reason => reason.Node == node && reason.Score.IsBan && reason.Code == Cause.Location);

    /// <summary>Returns a warning to append to a state that may be out of date; empty if the state is
    /// current.</summary>
    public static string StaleNote(ReplicaView view) => view.IsActive ? "" : $" (according to the CIB on {view.Self}, possibly out of date)";

    /// <summary>Describes the state of a node.</summary>
    public static string OfNodeState(NodePlan node, int resourceCount) => node.Code.Length > 0
        ? CauseText.Sentence(node.Text)
        : $"{node.Name} is online and runs {resourceCount} {(resourceCount == 1 ? "resource" : "resources")}.";

    /// <summary>For a ban by a location rule on node attributes, returns a phrase to append that gives their values on
    /// the banned node. Otherwise returns an empty string.</summary>
    public static string RuleNote(Cib cib, Reason reason)
    {
        if (reason.Code != Cause.Location || !reason.Score.IsBan)
        {
            return "";
        }

        var tests = RuleAttributes(cib, reason.Subject)
            .Select(name => $"node attribute {name}, which is {PlainText.Line(ValueOn(cib, reason.Node, name))} on {reason.Node}")
            .ToList();
        return tests.Count == 0 ? "" : $" through a rule that depends on {string.Join(", and on ", tests)}";
    }

    /// <summary>Returns the node attributes that a location constraint's rules test, without the built-in
    /// ones.</summary>
    public static List<string> RuleAttributes(Cib cib, string? constraint) => cib.Configuration.Constraints
        .OfType<LocationConstraint>().Where(one => one.Id == constraint)
        .SelectMany(one => one.Rules.SelectMany(rule => AttributesOf(rule))).Distinct().ToList();

    private static IEnumerable<string> AttributesOf(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.SelectMany(inner => AttributesOf(inner)),
        AttributeExpression test when !test.Attribute.StartsWith('#') => [test.Attribute],
        _ => [],
    };

    private static string ValueOn(Cib cib, string node, string attribute) =>
        cib.Status.Find(node)?.Attributes.EffectiveValue(attribute)
        ?? cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Attributes.EffectiveValue(attribute)
        ?? "not set";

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
        var (winner, loser) = (resource.Scores.GetValueOrDefault(chosen), resource.Scores.GetValueOrDefault(node));
        var scores = $"{chosen} scores {winner} and {node} scores {loser}";
        var tie = resource.Reasons.FirstOrDefault(reason => reason.Code == Cause.TieBroken && reason.Node == chosen);
        return winner == loser ? new CauseReply(Cause.TieBroken, node, $"{scores}, and {tie?.Text ?? CauseText.TieBreak}", "")
            : part is null ? new CauseReply(Cause.Better, node, scores, "")
            : CauseOf(part, $"{scores}, mainly because {CauseText.WithNodeName(part.Node, part.Text)} (score {Signed(part.Score)} on {part.Node})");
    }

    // Without an active epoch the cluster's current state is unknown, so explain what this node does.
    private static WhyAnswer OfInactive(ReplicaView view, EpochState.Inactive inactive, ResourcePlan resource)
    {
        var state = PlacementText(resource) + StaleNote(view);
        if (HealthRules.UnloggedFailures(view).FirstOrDefault() is { } failed)
        {
            return WithOutlook(
                state,
                new CauseReply(
                    Cause.WaitsForFencing, failed.Target, $"{view.Self} cannot manage resources, because fencing of {failed.Target} failed{CauseText.Detail(failed.Error)}", ""));
        }

        if (inactive.HasVotes)
        {
            return WithOutlook(
                state,
                new CauseReply(Cause.NodePending, view.Self, $"{view.Self} is waiting for the cluster membership to form. {inactive.Reason.TrimEnd('.')}", ""));
        }

        var policy = OptionKeys.NoQuorumPolicy.Find(view.Cib.Configuration);
        var (code, then) = policy?.Value switch
        {
            "freeze" => (Cause.NoQuorumFreeze, "it keeps its running resources but starts no others"),
            "ignore" => (Cause.NoQuorumFreeze, "it keeps its running resources but starts no others. Unlike in Pacemaker, this also applies with your setting no-quorum-policy = ignore"),
            "demote" => (Cause.NoQuorumDemote, "it demotes its promoted resources and stops the others"),
            _ => (Cause.NoQuorumStop, "it stops any resources that it still runs"),
        };
        if (!resource.ActiveOn.IsEmpty && !resource.ActiveOn.Contains(view.Self))
        {
            then = $"it cannot tell whether {resource.Id} still runs there. Check on a node that has quorum, if there is one";
        }

        return WithOutlook(
            state,
            new CauseReply(
                code, view.Self, $"{view.Self} has no quorum, so {then}", policy?.Origin.ToString() ?? ""));
    }

    // The cause says what happens next and does not explain the state, so it is a sentence of its own.
    private static WhyAnswer WithOutlook(string state, CauseReply cause) =>
        new(CauseText.Sentence($"{state}. {StepView.WithSource(cause.Text, cause.Source)}"), cause);

    private static WhyAnswer With(string state, CauseReply cause) =>
        new(CauseText.Sentence($"{state}: {StepView.WithSource(cause.Text, cause.Source)}"), cause);

    // This clause comes first, so that the constraint's file position directly follows the clause about the constraint.
    private static string DrainedText(ReplicaView view, ResourcePlan resource) =>
        resource.Code == Cause.AntiColocation && WhyNext.OnlyDrained(view, resource).ToList() is [_, ..] drained
            ? $"{CauseText.Join(drained)} could run it but {(drained.Count == 1 ? "is" : "are")} drained (in standby), and " : "";

    // Expands the scheduler's reason text with details from the CIB.
    private static string DetailedText(ReplicaView view, ResourcePlan resource) => resource.Text + resource.Code switch
    {
        Cause.WaitsForFencing or Cause.NodeUnclean
            when view.Cib.Status.Fencing.LastOrDefault(record => record.Target == resource.Subject)
                is { State: FencingState.Failed } failed =>
            $"; the last fencing attempt failed{CauseText.Detail(failed.Error)}",
        Cause.Running => DescribePending(view, resource),
        Cause.Location => ByRule(view, resource),
        _ => "",
    };

    // For a rule-based location constraint, returns a phrase that names the rule's inputs, such as the date or a node
    // attribute. These are what must change to lift the constraint.
    private static string ByRule(ReplicaView view, ResourcePlan resource)
    {
        var constraint = view.Cib.Configuration.Constraints.OfType<LocationConstraint>()
            .FirstOrDefault(one => one.Id == resource.Subject);
        var tests = constraint?.Rules.SelectMany(rule => TestsOf(view.Cib, rule)).Distinct().ToList() ?? [];
        return tests.Count == 0 ? "" : $" through a rule that depends on {string.Join(", and on ", tests)}";
    }

    private static IEnumerable<string> TestsOf(Cib cib, RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.SelectMany(inner => TestsOf(cib, inner)),
        DateExpression => ["the date"],
        AttributeExpression { Attribute: "#uname" } => ["the node's name"],
        AttributeExpression { Attribute: ['#', ..] and var builtIn } => [$"node attribute {builtIn}"],
        AttributeExpression { Attribute: var name } => [$"node attribute {name}, which is {ValuesOf(cib, name)}"],
        _ => [],
    };

    // Returns a phrase such as "0 on n1 and n2 and not set on n3".
    private static string ValuesOf(Cib cib, string attribute) => string.Join(" and ", cib.Configuration.Nodes
        .GroupBy(node => ValueOn(cib, node.Name, attribute), node => node.Name)
        .Select(same => $"{PlainText.Line(same.Key)} on {CauseText.Join([.. same])}"));

    // Describes the resource's pending operation: when it started and why the previous attempt failed. An operation
    // that keeps failing is pending nearly all the time, so its error would otherwise not be shown.
    private static string DescribePending(ReplicaView view, ResourcePlan resource)
    {
        var history = view.Cib.Status.Nodes
            .Where(node => node.Name == resource.Subject)
            .SelectMany(node => node.History)
            .FirstOrDefault(history => history.ResourceId == resource.Id
                || resource.Id.StartsWith($"{history.ResourceId}:", StringComparison.Ordinal));
        if (history?.Entries.FirstOrDefault(entry => entry.Status == OperationStatus.Pending) is not { } pending)
        {
            return "";
        }

        var since = ClockCorrection.DateOf(view.Cib, pending.LastRun).ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        var failure = history.Entries.LastOrDefault(entry => entry.Operation == pending.Operation
            && entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal) && entry.ExitReason.Length > 0);
        return (pending.LastRun > 0 ? $" (since {since} UTC)" : "")
            + (failure is null ? "" : $"; the previous attempt failed{CauseText.Detail(failure.ExitReason)}");
    }

    private static string PlacementText(ResourcePlan resource) => resource switch
    {
        { ActiveOn.IsEmpty: true } => $"{resource.Id} is stopped",
        _ when resource.FailedOn == resource.ActiveOn => $"{resource.Id} has failed on {CauseText.Join(resource.FailedOn)}",
        { Code: Cause.WaitsForFencing or Cause.NodeUnclean, ActiveOn: [var node] } when node == resource.Subject =>
            $"{resource.Id} was last known to be running on {node}{(resource.Code == Cause.WaitsForFencing ? " and cannot be recovered yet" : "")}",
        { Code: Cause.Running, ActiveOn: [var node], InFlight: { Task: OperationName.Start } start }
            when start.Node == node =>
            $"{resource.Id} is starting on {node}",
        { PromotedOn.IsEmpty: false } =>
            $"{resource.Id} is started on {CauseText.Join(resource.ActiveOn)} (promoted on {CauseText.Join(resource.PromotedOn)})",
        _ => $"{resource.Id} is started on {CauseText.Join(resource.ActiveOn)}",
    };

    private static CauseReply CauseOf(Reason reason, string text) =>
        new(reason.Code, reason.Node, text, SourceText.Of(reason.Origin));

    private static string Signed(Score score) => score.Value > 0 ? $"+{score}" : score.ToString();
}
