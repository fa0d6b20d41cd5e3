using Ha.Api.Procedures.ClusterTests;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Replies;

/// <summary>One step in a <see cref="TestReportReply"/>.</summary>
/// <param name="Kind">What it does: inspect, health, move, kill, restart-daemon, fence, failover, hang-daemon or
/// cut-link.</param>
/// <param name="Node">The node that it acts on, or empty.</param>
/// <param name="Resource">The service that it is about, the member that it kills, or empty.</param>
/// <param name="Title">What the step does.</param>
/// <param name="State">The result: passed, failed, skipped, canceled, running or not-run.</param>
/// <param name="Text">Why it has failed or was skipped, or a remark.</param>
/// <param name="Seconds">How long it took until the cluster was healthy again.</param>
/// <param name="Outages">What clients saw of each service; omitted if nothing was measured.</param>
internal sealed record TestStepReply(
    string Kind, string Node, string Resource, string Title, string State, string Text, long Seconds,
    IReadOnlyList<TestOutage>? Outages);

/// <summary>The result of <c>ha test report</c>. Schema ha/testreport/1.</summary>
/// <param name="Verdict">The result: passed, failed, canceled or running.</param>
/// <param name="HasOutages">False for a test with --no-outages.</param>
/// <param name="StartedBy">The user who started it.</param>
/// <param name="StartedAt">When it began, in ISO 8601 format (UTC).</param>
/// <param name="EndedAt">When it ended; omitted while it runs.</param>
/// <param name="Revision">The revision of the configuration that was tested.</param>
/// <param name="Steps">The steps in order.</param>
/// <param name="NotTested">What the plan left out, and why.</param>
/// <param name="NotRestored">The services that did not return to their nodes.</param>
/// <param name="Hosts">The software of each host.</param>
internal sealed record TestReportReply(
    string Verdict, bool HasOutages, string StartedBy, string StartedAt, string? EndedAt, long Revision,
    IReadOnlyList<TestStepReply> Steps, IReadOnlyList<string> NotTested, IReadOnlyList<string> NotRestored,
    IReadOnlyList<TestedHost> Hosts)
{
    public string Schema { get; init; } = "ha/testreport/1";

    /// <summary>Returns the report of the running or last test of a mode, or null if there has been none.</summary>
    public static TestReportReply? Of(Cib cib, bool hasOutages)
    {
        var run = Procedure.Working(cib.Configuration).Where(one => one.Kind == ProcedureNames.ClusterTest)
                .Select(one => new TestState(one).Progress).FirstOrDefault(one => one.HasOutages == hasOutages)
            ?? RecordKeys.TestRuns.Of(cib.Configuration, TestRun.SuffixOf(hasOutages));
        string DateOf(long at) => ReplyTime.Of(ClockCorrection.DateOf(cib, at));
        return run is null ? null : new(
            run.Verdict, run.HasOutages, run.StartedBy, DateOf(run.StartedAt),
            run.EndedAt == 0 ? null : DateOf(run.EndedAt), run.Revision,
            [
                .. run.Steps.Select(step => new TestStepReply(
                    step.Kind, step.Node, step.Resource, TestText.Sentence(TestText.Of(step)), step.State, step.Text,
                    step.Seconds, step.Outages)),
            ],
            run.NotTested, run.NotRestored ?? [], run.Hosts);
    }
}
