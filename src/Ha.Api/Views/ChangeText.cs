using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.Views;

/// <summary>Describes a committed change in one sentence.</summary>
internal static class ChangeText
{
    /// <summary>Returns the sentence.</summary>
    /// <param name="before">The configuration before the change.</param>
    /// <param name="change">The change.</param>
    /// <param name="revision">The revision after the change.</param>
    public static string Of(Configuration before, CibChange change, long revision) => Sentence(before, change, revision)
        + (before.IsInMaintenance && change is CibChange.RequestMove
            or CibChange.SetMeta { Name: "target-role" } or CibChange.SetAttribute { Name: AttributeName.Standby }
            ? " However, the cluster is in maintenance mode, so nothing is started, stopped or moved until maintenance mode ends." : "");

    private static string Sentence(Configuration before, CibChange change, long revision) => change switch
    {
        CibChange.SetConfiguration set =>
            $"Applied revision {revision}: {Counts(ConfigurationDiff.WithDefaults(before, set.Configuration))}.",
        CibChange.RequestMove { ResourceId: var id } move =>
            move.ToNode is null ? $"Moving {id} to another node." : $"Moving {id} to {move.ToNode}.",
        CibChange.SetMeta set => Of(set),
        CibChange.SetAttribute set => Of(set),
        CibChange.SetProperty { Name: MaintenanceRules.Option } set => Maintenance("The cluster", set.Value),
        CibChange.SetProperty set when Acknowledgment.Of(set) is { Key: var key } => set.Value is null
            ? $"{key} is no longer acknowledged." : $"Acknowledged {key}. It stays in the status until it ends, and blocks nothing.",
        CibChange.SetProperty { Name: ClockCorrection.Option, Value: not null } => "The cluster clock has been set.",
        CibChange.SetProperty set => $"The cluster option {set.Name} has been {(set.Value is null ? "removed" : "set")}.",
        CibChange.Cleanup cleanup =>
            $"Cleared the failures of {cleanup.ResourceId ?? "all resources"}{(cleanup.Node is null ? "" : $" on {cleanup.Node}")}.",
        CibChange.RequestFencing { Record: var record } => $"Requested fencing of {record.Target} ({record.Action}).",
        CibChange.ConfirmOff off => $"Node {off.Node} is confirmed to be powered off.",
        CibChange.SetTicket set => $"Updated ticket {set.Id}.",
        _ => "The change was applied.",
    };

    /// <summary>Counts the lines of a <see cref="ConfigurationDiff"/>, as in "1 changed, 1 removed".</summary>
    public static string Counts(IReadOnlyList<string> differences)
    {
        var counts = new[] { (Sign: '+', Word: "added"), (Sign: '~', Word: "changed"), (Sign: '-', Word: "removed") }
            .Select(kind => (kind.Word, Count: differences.Count(line => line[0] == kind.Sign)))
            .Where(kind => kind.Count > 0).Select(kind => $"{kind.Count} {kind.Word}");
        return differences.Count == 0 ? "no settings changed (editing only comments or formatting also creates a revision)" : string.Join(", ", counts);
    }

    /// <summary>Returns the last line of a list of differences.</summary>
    public static string Summary(IReadOnlyList<string> differences) =>
        differences.Count == 0 ? "No difference." : $"{Counts(differences)}.";

    private static string Of(CibChange.SetMeta set) => set switch
    {
        { Name: "target-role", Value: "Stopped" } => $"Resource {set.ResourceId} is disabled and will be stopped.",
        { Name: "target-role" } => $"Resource {set.ResourceId} is enabled.",
        { Name: "maintenance" } => Maintenance($"Resource {set.ResourceId}", set.Value),
        { Name: RestartRequests.Attribute } => $"Restarting {set.ResourceId}.",
        _ when set.Name.StartsWith(BalancerReport.DrainedPrefix, StringComparison.Ordinal) =>
            $"Server {set.Name[BalancerReport.DrainedPrefix.Length..]} of balancer {set.ResourceId} is {(set.Value is null ? "no longer " : "")}drained."
            + (set.Value is null ? "" : " The load balancer sends it no new connections."),
        _ => $"The meta attribute {set.Name} of {set.ResourceId} has been {(set.Value is null ? "removed" : "set")}.",
    };

    private static string Of(CibChange.SetAttribute set) => set switch
    {
        { Name: AttributeName.Standby } =>
            BooleanText.Parse(set.Value) is true ? $"Node {set.Node} is draining." : $"Node {set.Node} can run resources again.",
        { Name: AttributeName.Maintenance } => Maintenance($"Node {set.Node}", set.Value),
        { Name: "db-no-promote", Value: null or "true" } => Exclusion(set, "promotion"),
        { Name: "db-no-sync", Value: null or "true" } => Exclusion(set, "synchronous replication"),
        { Name: "db-no-reads", Value: null or "true" } => Exclusion(set, "serving reads"),
        { IsPermanent: false, Value: DatabaseNames.RecloneRequest or DatabaseNames.PurgeRequest
            or DatabaseNames.RestartRequest } =>
            set.Value switch
            {
                DatabaseNames.RecloneRequest => $"Requested a rebuild of the replica on {set.Node} from the primary.",
                DatabaseNames.PurgeRequest => $"Requested the deletion of the old database files that were kept on {set.Node} when its replica was rebuilt.",
                _ => $"Requested a restart of the database on {set.Node}.",
            },
        _ => $"The attribute {set.Name} of node {set.Node} has been {(set.Value is null ? "removed" : "set")}.",
    };

    private static string Exclusion(CibChange.SetAttribute set, string from) => set.Value is null
        ? $"The databases on node {set.Node} are no longer excluded from {from}."
        : $"The databases on node {set.Node} are now excluded from {from}.";

    private static string Maintenance(string subject, string? value) =>
        BooleanText.Parse(value) is true ? $"{subject} is in maintenance mode." : $"{subject} has left maintenance mode.";
}
