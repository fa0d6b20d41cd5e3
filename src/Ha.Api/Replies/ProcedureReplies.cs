using System.Text.Json.Serialization;

namespace Ha.Api.Replies;

/// <summary>The body of POST /v1/procedures.</summary>
/// <param name="Action">What to do: start, cancel or continue.</param>
/// <param name="Key">The procedure: cluster-stop, cluster-dissolve, cluster-hand-back, cluster-leave/NODE,
/// node-patch/NODE, db-restart/RESOURCE, db-reclone/RESOURCE/NODE, scheduled-switchover/RESOURCE,
/// scheduled-restart/RESOURCE or cluster-test.</param>
/// <param name="DryRun">True to run the checks and change nothing.</param>
/// <param name="Yes">True to confirm, as with --yes.</param>
/// <param name="Reason">The reason for the event log.</param>
/// <param name="TimeoutSeconds">The time limit, as with the command's --wait or --within.</param>
/// <param name="Reboot">For node-patch: true if the caller will reboot the host.</param>
/// <param name="Attended">For node-patch: true to fail if the calling process ends before it continues.</param>
/// <param name="Error">For continue: why the caller's step failed; omitted if it succeeded.</param>
/// <param name="DelaySeconds">For a scheduled procedure: the time until it begins.</param>
/// <param name="To">For scheduled-switchover: the node of the new primary; omitted for any.</param>
/// <param name="Test">For cluster-test: its options.</param>
/// <param name="At">For a scheduled procedure, instead of delaySeconds: when it begins, as with the command.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ProcedureRequest(
    string Action, string Key, bool DryRun = false, bool Yes = false, string? Reason = null, int? TimeoutSeconds = null,
    bool Reboot = false, bool Attended = false, string? Error = null, long? DelaySeconds = null, string? To = null,
    TestOptions? Test = null, string? At = null)
{
    public const string Start = "start", Cancel = "cancel", Continue = "continue";
}

/// <summary>The options of <c>ha test cluster</c>.</summary>
/// <param name="Only">The only service to test.</param>
/// <param name="NoOutages">True to run only the checks that interrupt nothing.</param>
/// <param name="HangDaemon">True to make a daemon hang too.</param>
/// <param name="CutLink">True to cut a cluster link too.</param>
/// <param name="DbUser">The user who writes rows to each database; omitted to write none.</param>
/// <param name="DbName">The database in which that user may create a table.</param>
/// <param name="DbSecret">The name of the secret with that user's password.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TestOptions(
    string? Only = null, bool NoOutages = false, bool HangDaemon = false, bool CutLink = false, string? DbUser = null,
    string? DbName = null, string? DbSecret = null);

/// <summary>When <c>ha test cluster</c> last showed that a service fails over.</summary>
/// <param name="At">The time, in ISO 8601 format (UTC).</param>
/// <param name="ChangedSince">What has changed since: definition, fencing, nodes or version.</param>
internal sealed record ProofReply(string At, IReadOnlyList<string> ChangedSince);

/// <summary>A long operation that the cluster carries out.</summary>
/// <param name="Key">Its kind, followed by its resource and node.</param>
/// <param name="Id">Distinguishes it from earlier procedures with the same key.</param>
/// <param name="State">The state: running, canceling, done, failed or canceled.</param>
/// <param name="Phase">The current or last step.</param>
/// <param name="Text">What it is doing, or how it ended.</param>
/// <param name="StartedBy">The user who started it.</param>
/// <param name="Since">When it reached this step or state, in ISO 8601 format (UTC); omitted if unknown.</param>
/// <param name="Code">The exit code, once it has ended.</param>
internal sealed record ProcedureReply(
    string Key, string Id, string State, string Phase, string Text, string StartedBy, string? Since, int? Code);

/// <summary>The result of <c>ha procedures list</c>. Schema ha/procedures/1.</summary>
/// <param name="Procedures">The procedures that are running or have ended recently.</param>
/// <param name="Quorate">False if the responding node has no quorum, so that the list may be out of date.</param>
internal sealed record ProceduresReply(IReadOnlyList<ProcedureReply> Procedures, bool Quorate)
{
    public string Schema { get; init; } = "ha/procedures/1";
}

/// <summary>The answer to an accepted request for a procedure. Schema ha/procedure/1.</summary>
/// <param name="Procedure">The procedure, or for a dry run what it would be.</param>
/// <param name="Text">What the request does.</param>
/// <param name="Warning">Its risk; empty if it has none.</param>
/// <param name="NeedsYes">True if the request is refused without confirmation.</param>
/// <param name="Change">The commit; omitted for a dry run.</param>
internal sealed record ProcedureAnswer(
    ProcedureReply Procedure, string Text, string Warning, bool NeedsYes, ChangeReply? Change)
{
    public string Schema { get; init; } = "ha/procedure/1";
}
