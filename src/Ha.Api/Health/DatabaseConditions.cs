using Ha.Api.Views;
using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.Health;

/// <summary>What the database agents do not report as warnings themselves.</summary>
internal static class DatabaseConditions
{
    public static readonly ConditionKind RoleUnknown = new("database-role-unknown", Severity.Warning);
    public static readonly ConditionKind Asynchronous = new("database-asynchronous", Severity.Info) { IsChosen = true };
    public static readonly ConditionKind FailureLimit = new("database-failure-limit", Severity.Info) { IsChosen = true };

    public static IEnumerable<Condition> Of(HealthInput input) => DatabaseView.All(input.Cib).SelectMany(Of);

    private static IEnumerable<Condition> Of(DatabaseView database)
    {
        var id = database.Id;
        foreach (var server in database.Servers()
            .Where(server =>
                server.Role == "unknown" && database.Cib.Status.Find(server.Node) is { IsProcessUp: true }))
        {
            yield return RoleUnknown.Of(
                id, $"{id} on {server.Node}: the agent has not yet reported whether the database server is a primary or a replica",
                $"ha why {id}").CausedBy(ResourceConditions.KeysOf(id)) with { Part = server.Node };
        }

        if (DatabaseFileChecks.FiniteThreshold(database.Cib.Configuration, id) is { Value: var threshold })
        {
            yield return FailureLimit.Of(
                id, $"{id} has migration-threshold = {threshold}, so refused promotions can stop a healthy replica and block commits.",
                $"Set meta.migration-threshold = INFINITY for {id}.");
        }

        if (database.Parameter("synchronous") == "off" && database.Parameter("max_loss") is { } limit)
        {
            yield return Asynchronous.Of(
                id, $"{id} replicates asynchronously, so a failover can lose transactions (max_loss = {limit}).");
        }
    }
}
