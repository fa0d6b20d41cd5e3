using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Predicts what follows when <c>ocf:pacemaker:ping</c> stops. The agent then deletes its node attribute, and
/// the usual location rule bans resources from nodes without that attribute.</summary>
internal static class PingPreview
{
    /// <summary>Returns the plan for the CIB without the attributes that its stops will delete.</summary>
    public static Plan Plan(Cib cib, long now)
    {
        var plan = PolicyEngine.Plan(cib, now);
        var deleted = AttributesOf(plan, OperationName.Stop).Except(AttributesOf(plan, OperationName.Start)).ToList();
        var after = deleted.Aggregate(cib, (state, one) => CibChanges.Apply(
            state, new CibChange.SetAttribute(one.Node, one.Name, null, IsPermanent: false, "")).Cib);
        return deleted.Count == 0 ? plan : PolicyEngine.Plan(after, now);
    }

    private static IEnumerable<(string Node, string Name)> AttributesOf(Plan plan, string task) =>
        from action in plan.Graph.Actions
        where action.Task == task && action.Agent is { Provider: "pacemaker", Type: "ping" }
        select (action.Node, action.Parameters.GetValueOrDefault("name") ?? "pingd");
}
