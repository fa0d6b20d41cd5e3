using System.Net;
using Ha.Api.Replies;
using Ha.InformationBase.Records;

namespace Ha.Cli.Text;

/// <summary>The report of <c>ha test cluster</c>, as text and as one HTML file that needs nothing else.</summary>
internal static class TestReportText
{
    private const string Style = """
        body { font: 15px/1.45 system-ui, sans-serif; color: #1c2128;
          max-width: 62rem; margin: 2rem auto; padding: 0 1rem; }
        table { border-collapse: collapse; width: 100%; }
        th, td { text-align: left; vertical-align: top; padding: .35rem .6rem; border-bottom: 1px solid #d0d7de; }
        td:first-child, .state { white-space: nowrap; }
        .passed { color: #116329; } .failed { color: #a40e26; font-weight: 600; } .skipped, .not-run { color: #57606a; }
        """;

    public static string Of(TestReportReply report) =>
        $"{Heading(report)}\n{Summary(report)}\n\n"
        + string.Concat(report.Steps.Select((step, index) =>
            $"{index + 1,3}. {StateOf(step),-8} {$"{step.Title} {DetailsOf(step)}".TrimEnd()}\n"))
        + Section(Remarks(report))
        + Section(report.Hosts.Select(host => $"{host.Node}: {string.Join("; ", FactsOf(host))}"));

    public static string HtmlOf(TestReportReply report)
    {
        static string E(string text) => WebUtility.HtmlEncode(text);
        var steps = report.Steps.Select((step, index) =>
            $"<tr><td>{index + 1}</td><td>{E(step.Title)}</td><td class=\"state {E(step.State)}\">{E(StateOf(step))}</td><td>{E(DetailsOf(step))}</td></tr>\n");
        var hosts = report.Hosts.Select(host =>
            $"<tr><td>{E(host.Node)}</td><td>{string.Join("<br>", FactsOf(host).Select(E))}</td></tr>\n");
        return $"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>{E(Heading(report))}</title>
            <style>
            {Style}
            </style>
            <h1 class="{E(report.Verdict)}">{E(Heading(report))}</h1>
            <p>{E(Summary(report))}</p>
            {string.Concat(Remarks(report).Select(text => $"<p>{E(text)}</p>\n"))}<h2>Steps</h2>
            <p>A step passes when the cluster is healthy again. A fenced host must return with a new boot ID,
            and every other host must keep its own. An outage is the longest time in which a client on another node
            got no answer.</p>
            <table>
            <tr><th scope="col">No.</th><th scope="col">Step</th><th scope="col">Result</th><th scope="col">Details</th></tr>
            {string.Concat(steps)}</table>
            <h2>Hosts</h2>
            <table>
            <tr><th scope="col">Node</th><th scope="col">Software</th></tr>
            {string.Concat(hosts)}</table>
            </html>

            """;
    }

    private static string Heading(TestReportReply report) =>
        $"Cluster test{(report.HasOutages ? "" : " without outages")}: {report.Verdict.ToUpperInvariant()}";

    private static string Summary(TestReportReply report) =>
        $"{report.StartedBy} started it at {TimeOf(report.StartedAt)}, with configuration revision {report.Revision}. "
        + (report.EndedAt is null ? "" : $"It ended at {TimeOf(report.EndedAt)}. ")
        + $"{report.Steps.Count(step => step.State == TestStep.Passed)} of {report.Steps.Count} steps have passed.";

    private static string TimeOf(string iso) => $"{iso.Split('.')[0].Replace('T', ' ')} UTC";

    private static string StateOf(TestStepReply step) => step.State.Replace('-', ' ');

    private static string DetailsOf(TestStepReply step) => string.Join(' ', ((IEnumerable<string>)
    [
        step.Text,
        .. (step.Outages ?? []).Select(OutageOf),
        step.Seconds > 0 ? $"Healthy after {step.Seconds} s." : "",
    ]).Where(text => text.Length > 0));

    private static string OutageOf(TestOutage outage) => outage switch
    {
        { Rows: { } rows } => $"{outage.Service}: longest pause of writes {outage.Ms / 1000.0:0.0} s, all {rows} rows kept.",
        { Ms: 0 } => $"{outage.Service}: no outage.",
        _ => $"{outage.Service}: outage {outage.Ms / 1000.0:0.0} s.",
    };

    private static IEnumerable<string> Remarks(TestReportReply report) =>
    [
        .. report.NotRestored.Select(id => $"{id} has not returned to the node that it had before the test."),
        .. report.NotTested.Select(text => $"Not tested: {text}"),
    ];

    private static IEnumerable<string> FactsOf(TestedHost host) =>
        [$"ha {host.Version}", host.System, $"SELinux {host.SeLinux}", .. host.Agents];

    private static string Section(IEnumerable<string> lines) =>
        string.Concat(lines.Select(line => $"{line}\n")) is { Length: > 0 } text ? $"\n{text}" : "";
}
