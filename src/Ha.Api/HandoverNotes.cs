using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api;

/// <summary>What a preview says about an <see cref="AgentHandover"/>, which its plan does not show.</summary>
internal static class HandoverNotes
{
    public static IEnumerable<string> Of(Cib after) => AgentHandover.Pending(after)
        .DistinctBy(one => InstanceId.ResourceOf(one.History.ResourceId)).SelectMany(one => Of(after, one.History))
        .Concat(AgentHandover.Obstacles(after));

    private static IEnumerable<string> Of(Cib after, ResourceHistory history)
    {
        var database = DatabaseView.Find(after, InstanceId.ResourceOf(history.ResourceId))!;
        var (id, old) = (database.Id, history.Agent);
        yield return $"ha:{database.Type} adopts the running servers of {id} from {old}. A failover is not possible until the status shows a sync replica."
            + (database.Type == "mariadb" ? " The replicas restart one at a time. If the servers are MySQL, or have no binary log, all restart at once." : "");

        // The attributes that the old agents set for use in rules.
        string[] attributes = old.Type switch
        {
            "pgsql" => [$"{id}-status", $"{id}-data-status", $"{id}-receiver-status"],
            "mysql" => ["readable"],
            _ => [],
        };
        foreach (var constraint in after.Configuration.Constraints.OfType<LocationConstraint>())
        {
            if (constraint.Rules.SelectMany(AttributesOf).FirstOrDefault(attributes.Contains) is { } name)
            {
                yield return $"The constraint {constraint.Id} uses the node attribute {name}, which only {old} keeps up to date. Use readable-{id}, or a colocation with the Promoted role.";
            }
        }
    }

    private static IEnumerable<string> AttributesOf(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.SelectMany(AttributesOf),
        AttributeExpression one => [one.Attribute],
        _ => [],
    };
}
