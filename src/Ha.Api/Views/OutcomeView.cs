using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Checks whether a change has had the requested effect, once the cluster is idle.</summary>
internal static class OutcomeView
{
    /// <summary>Returns the resources that did not reach the state that the change requested.</summary>
    /// <param name="change">The committed change.</param>
    /// <param name="before">The CIB before the change.</param>
    /// <param name="after">The CIB of the idle cluster.</param>
    /// <param name="now">The current time in Unix seconds.</param>
    public static IReadOnlyList<FailedResourceReply> Failures(CibChange change, Cib before, Cib after, long now)
    {
        var named = change switch
        {
            CibChange.SetMeta set => set.ResourceId,
            CibChange.RequestMove move => move.ResourceId,
            CibChange.Cleanup cleanup => cleanup.ResourceId,
            _ => null,
        };
        var all = after.Configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        var ids = all.Where(one => one.Id == named).SelectMany(ResourceTree.Of).Select(one => one.Id).ToList();
        var isByRole = all.Exists(one => one.Id == named && one is Clone { IsPromotable: true });
        var earlier = new Lazy<Plan>(() => PolicyEngine.Plan(before, now));
        ValueList<string> PlacesOf(ResourcePlan resource) => isByRole ? resource.PromotedOn : resource.ActiveOn;
        ValueList<string> EarlierPlacesOf(ResourcePlan resource) =>
            earlier.Value.Resources.FirstOrDefault(one => one.Id == resource.Id) is { } old ? PlacesOf(old) : [];

        string? ProblemOf(ResourcePlan resource) => change switch
        {
            CibChange.SetMeta { Name: "target-role", Value: "Stopped" } =>
                resource.ActiveOn.IsEmpty ? null : "did not stop",
            CibChange.SetMeta { Name: RestartRequests.Attribute } when !resource.IsManaged => "was not restarted",
            CibChange.SetMeta { Name: "target-role" or RestartRequests.Attribute } or CibChange.Cleanup =>
                ProblemOfRunning(resource),
            CibChange.SetConfiguration => resource.IsManaged ? ProblemOfRunning(resource) : null,
            CibChange.RequestMove when !resource.IsWanted => null,
            CibChange.RequestMove { ToNode: { } to } => PlacesOf(resource).Contains(to) ? null : $"did not move to {to}",
            CibChange.RequestMove => ProblemOfRunning(resource)
                ?? (PlacesOf(resource) == EarlierPlacesOf(resource) ? "did not move" : null),
            CibChange.SetAttribute { Name: "standby", Value: not null } drain
                when resource.ActiveOn.Contains(drain.Node) => $"is still active on {drain.Node}",
            _ => null,
        };

        // A change can also stop a resource that it does not name, which then fails to start again. After a drain, an
        // earlier failure on the remaining nodes has the same effect.
        var known = change is CibChange.SetAttribute { Name: "standby" } ? [] : FailCounts.Of(before);
        var failed = FailCounts.Of(after).Except(known).Select(one => one.Resource).ToHashSet();
        return
        [
            .. from resource in PolicyEngine.Plan(after, now).Resources
               let problem = (named is null || ids.Contains(resource.Id) ? ProblemOf(resource) : null)
                   ?? (failed.Contains(resource.Id) && !EarlierPlacesOf(resource).IsEmpty
                       ? ProblemOfRunning(resource) : null)
               where problem is not null
               select new FailedResourceReply(
                   resource.Id, resource.Code,
                   $"{resource.Id} {problem}{(resource.Text.Length > 0 ? $" ({resource.Text})" : "")}"),
            .. InterruptionView.Of(before, after),
        ];
    }

    private static string? ProblemOfRunning(ResourcePlan resource) =>
        resource.IsBlocked ? "is blocked"
        : resource.IsWanted && resource.ActiveOn.IsEmpty ? "is not running"
        : null;
}
