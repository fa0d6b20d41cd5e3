using Ha.Actors.Membership;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Health.Sources;

/// <summary>Databases that accept no writes, and risks that their agents do not report as warnings.</summary>
internal static class DatabaseConditions
{
    public static readonly ConditionKind WritesBlocked = new(
        Finding.WritesBlocked, Severity.Critical, "A primary runs, but its commits do not complete.",
        "Restore the replica or the disk that the text names.");

    public static readonly ConditionKind ReadOnly = new(
        "database-read-only", Severity.Critical, "Both PostgreSQL sites are standbys.",
        "Promote one of the sites.");

    public static readonly ConditionKind RoleUnknown = new(
        "database-role-unknown", Severity.Warning, "An agent has not yet reported its server's role.",
        "Wait for the probe. If it lasts, run `ha why NAME`.");

    public static readonly ConditionKind Asynchronous = new(
        "database-asynchronous", Severity.Info, "A failover can lose transactions, as configured.",
        "Nothing, if you accept that loss.") { IsChosen = true };

    public static readonly ConditionKind FailureLimit = new(
        "database-failure-limit", Severity.Info, "A database has a finite migration-threshold, which can stop a healthy replica.",
        "Remove that setting.") { IsChosen = true };

    public static readonly ConditionKind OpenReplication = new(
        "database-replication-open", Severity.Info, "MariaDB's or MySQL's replication user has no password.",
        "Give it one, and set `replication_password`.");

    // A replica keeps replicating while its daemon restarts, and the new agent needs a moment to report that.
    private const int ReportSeconds = 30;

    public static IEnumerable<Condition> Of(HealthInput input) =>
        DatabaseView.All(input.Cib).SelectMany(database => Outages(input, database).Take(1).Concat(Of(database)));

    private static IEnumerable<Condition> Outages(HealthInput input, DatabaseView database) =>
        input.View.IsActive ? WithoutReplicas(input, database).Concat(ReportedOutages(database)) : [];

    private static IEnumerable<Condition> ReportedOutages(DatabaseView database)
    {
        var id = database.Id;
        if (database.Primary is { } node && database.FindingOn(node) is { Code: Finding.WritesBlocked } finding)
        {
            yield return WritesBlocked.Of(id, $"{id} on {node}: {finding.Text}", $"ha why {id}");
        }

        if (database is { SiteRole: SiteRules.Standby, Upstream: UpstreamState.Standby or UpstreamState.Ahead })
        {
            yield return ReadOnly.Of(
                id, $"{id} accepts no writes, because both this site and the other one are read-only.",
                $"Run 'ha db promote-site {id}' on one of the sites.");
        }
    }

    private static IEnumerable<Condition> WithoutReplicas(HealthInput input, DatabaseView database)
    {
        if (database is not { Primary: { } primary, Record: { } record, ContinuesAlone: false })
        {
            return [];
        }

        var others = Witnesses.OtherNodes(input.Cib.Configuration).Select(node => node.Name).Except([primary]).ToList();
        var graceSeconds = IsReportedDown(input.Cib.Configuration, database.Id) ? 0 : ReportSeconds;
        var absent = others.FindAll(node => !MayReplicate(database, node, input.Now - graceSeconds));
        var text = $"{database.Id} cannot commit writes, because too few replicas are connected to its primary on {primary}. Restore a replica, or set the resource parameter when_alone = go-on.";
        return others.Count - absent.Count >= record.Needed ? []
            : [WritesBlocked.Of(database.Id, text, $"ha why {database.Id}").CausedBy(absent.SelectMany(NodeConditions.KeysOf))];
    }

    // An outage ends only when a replica has connected, and not when its daemon has started.
    private static bool IsReportedDown(Configuration configuration, string id) => ConditionRecord.AllOf(configuration)
        .Any(record => Incidents.IsServiceOutage(record.Code) && ServiceSet.Of(configuration, record.Subject) is { } set
            && (set.Needs.Contains(id)
                || set.Followed.Any(one => ServiceSet.Of(configuration, one)?.Needs.Contains(id) is true)));

    private static bool MayReplicate(DatabaseView database, string node, long reportedIfStartedBy)
    {
        if (database.Cib.Status.Find(node) is not { IsProcessUp: true } state)
        {
            return !MembershipRules.IsDown(database.Cib, node);
        }

        var isStopped = state.HistoryOf(database.Id) is { } history && ActivityChecks.Of(history) == Activity.Stopped
            && history.Entries.All(entry => entry.Status != OperationStatus.Pending);
        return database.Published(node, DatabaseNames.Lag) is not null
            || (!isStopped && state.ProcessSince > reportedIfStartedBy);
    }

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
                id, $"{id} has migration-threshold = {threshold}, so earlier failures can keep a healthy replica stopped and block commits.",
                $"Remove migration-threshold from {id}.");
        }

        if (GeneratedPasswords.IsMissing(database.Cib.Configuration, id))
        {
            yield return OpenReplication.Of(
                id, $"The replication user of {id} has no password, so anyone who can connect to its servers can read all changes.",
                "Give that user a password with ALTER USER on the primary, store it with 'ha secret set replicator', and set replication_password = \"secret://replicator\".");
        }

        if (database.Parameter("synchronous") == "off" && database.Parameter("max_loss") is { } limit)
        {
            yield return Asynchronous.Of(
                id, $"{id} replicates asynchronously, so a failover can lose transactions (max_loss = {limit}).");
        }
    }
}
