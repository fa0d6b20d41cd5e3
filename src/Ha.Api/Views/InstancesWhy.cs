using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Builds the <c>ha why</c> replies for groups, clones and bundles, and for promotion.</summary>
internal static class InstancesWhy
{
    /// <summary>Returns the primitives and clone instances that make up the named resource; empty if the name is
    /// unknown.</summary>
    public static List<ResourcePlan> PartsOf(Cib cib, IReadOnlyList<ResourcePlan> resources, string name)
    {
        var element = NameLookup.AllResources(cib.Configuration).FirstOrDefault(item => item.Id == name);
        if (element is null)
        {
            return [.. resources.Where(resource => resource.Id == name)];
        }

        if (element is Bundle)
        {
            return [.. resources.Where(resource => resource.Collective == name)];
        }

        var primitives = ResourceTree.Of(element)
            .OfType<Primitive>()
            .Select(item => item.Id)
            .ToHashSet(StringComparer.Ordinal);
        return
        [
            .. resources.Where(resource => primitives.Contains(resource.Id)
                || (resource.Collective.Length > 0 && primitives.Contains(InstanceId.ResourceOf(resource.Id)))),
        ];
    }

    /// <summary>Explains a group, clone or bundle: reports how many of its primitives or instances are running, then
    /// explains the first one that is not in its desired state.</summary>
    public static WhyReply OfSeveral(
        ReplicaView view, string name, List<ResourcePlan> parts, string? on, IReadOnlyList<EventReply> events)
    {
        var here = on is null ? parts
            : [.. parts.Where(part => part.AssignedTo == on || part.ActiveOn.Contains(on))];
        var explained = (here.Count > 0 ? here : parts).FirstOrDefault(part => part.Code.Length > 0 && part.IsWanted)
            ?? (here.Count > 0 ? here : parts)[0];
        var reply = WhyView.OfResource(view, explained, on, events);

        // Omit the causes that only repeat the explained one, or follow from it within a group.
        var others = parts
            .Where(part => part.Code.Length > 0 && part.Text != explained.Text)
            .Where(part => explained.Code.Length == 0 || part.Code != Cause.GroupPredecessor)
            .GroupBy(part => (part.Code, part.Text))
            .Select(same => new CauseReply(
                same.Key.Code, "", $"{CauseText.Join(same.Select(part => part.Id))}: {same.Key.Text}",
                SourceText.Of(same.First().Origin)));
        return reply with
        {
            Resource = name,
            Answer = Answer(view, name, parts, explained, on, reply.Answer),
            Causes = [.. reply.Causes, .. others],
            Steps = [.. parts.SelectMany(part => part.Steps.Select(step => StepView.Of(step, part.Id)))],
        };
    }

    /// <summary>Returns a sentence about a group, clone or bundle as a whole. The answer for the explained part follows
    /// it, unless that part is simply running.</summary>
    public static string Answer(
        ReplicaView view, string name, List<ResourcePlan> parts, ResourcePlan explained, string? on, string partAnswer)
    {
        var running = parts.FindAll(part => !part.ActiveOn.IsEmpty && part.FailedOn != part.ActiveOn);
        var nodes = running.SelectMany(part => part.ActiveOn).Distinct().Order(StringComparer.Ordinal);
        var kind = parts.Exists(part => part.Id.Contains(':', StringComparison.Ordinal)) ? "instances"
            : view.Cib.Configuration.Resources.Any(one => one is Group && one.Id == name) ? "group members" : "members";
        var verb = running.TrueForAll(part => part.Code == Cause.WaitsForFencing) ? "was last known to be running" : "is started";
        var state = running.Count > 0 ? $"{verb} on {CauseText.Join(nodes)} ({running.Count} of {parts.Count} {kind})"
            : parts.TrueForAll(part => part.ActiveOn.IsEmpty) ? "is stopped"
            : "has failed";
        var isFine = view.IsActive && on is null && explained.Code.Length == 0 && running.Contains(explained);
        return $"{name} {state}{WhyAnswer.StaleNote(view)}.{(isFine ? "" : $" {partAnswer}")}";
    }

    /// <summary>Explains which instances are promoted and why the others are not. Returns null if the name is
    /// unknown.</summary>
    public static WhyReply? OfPromotion(Cib cib, IReadOnlyList<ResourcePlan> resources, string name)
    {
        var parts = PartsOf(cib, resources, name);
        if (parts.Count == 0)
        {
            return null;
        }

        var promotable = parts.Where(part => part.PromotionScore is not null).ToList();
        var promoted = promotable.Where(part => part.NextRole == "Promoted").ToList();
        var answer = promotable.Count == 0 ? $"{name} is not promotable."
            : promoted.Count == 0 ? $"{name} has no promoted instance."
            : $"{name} is promoted on {CauseText.Join(promoted.Select(part => part.AssignedTo ?? ""))}.";
        return new WhyReply
        {
            Resource = name,
            Answer = answer,
            Causes = [.. promotable.Where(part => part.NextRole != "Promoted").SelectMany(PromotionCauses)],
            Scores =
            [
                .. promotable.Where(part => part.AssignedTo is not null).Select(part => new NodeScoreReply(
                    part.AssignedTo!, part.PromotionScore!.Value.ToString(),
                    [.. part.PromotionReasons.Where(reason => reason.Node == part.AssignedTo || reason.Node.Length == 0)
                        .Select(reason => new ScorePartReply(
                            reason.Code, reason.Score.ToString(), reason.Text, SourceText.Of(reason.Origin)))])),
            ],
            Steps =
            [
                .. promotable.SelectMany(part => part.Steps
                    .Where(step => step.Task is OperationName.Promote or OperationName.Demote)
                    .Select(step => StepView.Of(step, part.Id))),
            ],
            History = [],
            Next = [],
        };
    }

    private static IEnumerable<CauseReply> PromotionCauses(ResourcePlan part)
    {
        var reasons = part.PromotionReasons.Where(reason => reason.Score < Score.Zero).ToList();
        if (part.AssignedTo is null)
        {
            yield return new CauseReply(part.Code, "", $"{part.Id} is not placed on any node: {part.Text}", SourceText.Of(part.Origin));
        }
        else if (reasons.Count == 0)
        {
            yield return new CauseReply(
                part.Code.Length > 0 ? part.Code : Cause.PromotedMax, part.AssignedTo,
                part.Code.Length > 0 ? $"{part.Id} is not promoted because {part.Text}" : $"{part.Id} is not promoted because other instances rank higher and promoted-max is reached",
                SourceText.Of(part.Origin));
        }

        foreach (var reason in reasons)
        {
            yield return new CauseReply(
                reason.Code, part.AssignedTo ?? "", $"{part.Id} is not promoted because {reason.Text}", SourceText.Of(reason.Origin));
        }
    }
}
