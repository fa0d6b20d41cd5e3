using System.Globalization;
using System.Net;
using System.Text;
using Ha.InformationBase.Model;
using Ha.Simulation.Rehearsal;

namespace Ha.Cli.Text;

/// <summary>Renders a failure simulation report as a self-contained HTML page with inline charts.</summary>
internal static class RehearsalPage
{
    private const string Style = """
        :root { color-scheme: light dark; --ink: #1d2430; --soft: #5b6675; --line: #d9dee6; --paper: #fff;
          --card: #f5f7fa; --bar: #4a6fd0; --bar2: #a9bdee; --bad: #c8324b; --good: #2e8b57; }
        @media (prefers-color-scheme: dark) {
          :root { --ink: #e6e9ef; --soft: #9aa5b5; --line: #343c49; --paper: #14181f;
            --card: #1c222c; --bar: #7c9bf0; --bar2: #3d5190; --bad: #f0697f; --good: #6cc794; } }
        * { box-sizing: border-box; }
        body { margin: 0 auto; max-width: 62rem; padding: 2rem 1.25rem 4rem; background: var(--paper);
          color: var(--ink); font: 16px/1.5 system-ui, sans-serif; }
        h1 { font-size: 1.6rem; margin: 0 0 .25rem; } h2 { font-size: 1.15rem; margin: 2.5rem 0 .75rem; }
        p.lead { color: var(--soft); margin: 0; }
        .advice { padding: 0; list-style: none; display: grid; gap: .6rem; }
        .advice li, .well { background: var(--card); border-left: 4px solid var(--bad); border-radius: 4px;
          padding: .7rem 1rem; }
        .well { border-color: var(--good); }
        .advice b { display: block; } .advice span { color: var(--soft); }
        table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
        th, td { text-align: left; padding: .35rem .75rem .35rem 0; border-bottom: 1px solid var(--line);
          vertical-align: top; }
        th { color: var(--soft); font-weight: 500; } td.n, th.n { text-align: right; } .bad { color: var(--bad); }
        svg { width: 100%; height: auto; display: block; font: 12px system-ui, sans-serif; }
        pre { overflow: auto; background: var(--card); padding: 1rem; font-size: 12px; border-radius: 4px; }
        summary { cursor: pointer; color: var(--soft); }
        """;

    /// <summary>Returns the HTML.</summary>
    /// <param name="path">The configuration file.</param>
    /// <param name="report">The report. Its worst run is simulated again to draw the timeline.</param>
    public static string Render(string path, RehearsalReport report)
    {
        var html = new StringBuilder();
        var name = report.Subject.Configuration.ClusterName is { Length: > 0 } own ? own : Path.GetFileName(path);
        html.AppendLine("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">");
        html.AppendLine("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">");
        html.AppendLine($"<title>Failure simulation of the cluster {Encode(name)}</title><style>{Style}</style></head><body>");
        html.AppendLine($"<h1>Failure simulation of the cluster {Encode(name)}</h1>");
        var safety = report.Problems.IsEmpty
            ? "No resource ever ran on more nodes than allowed."
            : "<span class=\"bad\">The simulated cluster broke a safety rule, such as never running a resource on more nodes than allowed. This is a bug in HaCluster; please report it.</span>";
        html.AppendLine(string.Create(CultureInfo.InvariantCulture,
            $"<p class=\"lead\">{Encode(path)}: {report.Subject.Hosts.Count} nodes, {report.Subject.Resources.Count} resources, "
            + $"{report.Outcomes.Count} simulation runs, {report.Hours:0.0} simulated hours. {safety}</p>"));
        foreach (var never in report.NeverRan)
        {
            html.AppendLine($"<p class=\"lead bad\">In at least one simulation, {Encode(never)} was already down before the simulated failure, so its downtime was not measured there. "
                + "Run 'ha simulate' on the same file to see whether it can start.</p>");
        }

        AppendAdvice(html, report.Advice);
        html.AppendLine("<h2>Outage by fault</h2>").Append(RehearsalCharts.Bars(report.ByFault));
        html.AppendLine($"<p class=\"lead\">The simulated faults are: {Encode(RehearsalText.FaultLegend)}.</p>");
        Reasons(html, report.ByFault);
        html.AppendLine("<h2>Outage by resource</h2>");
        Table(html, report.ByResource);
        AppendSecondFailures(html, report.SecondFailures);
        AppendWorstRun(html, report);
        return html.AppendLine("</body></html>").ToString();
    }

    /// <summary>HTML-encodes untrusted text.</summary>
    internal static string Encode(string text) => WebUtility.HtmlEncode(text);

    private static void AppendAdvice(StringBuilder html, ValueList<Advice> advice)
    {
        html.AppendLine("<h2>Configuration risks to availability or data</h2>");
        if (advice.IsEmpty)
        {
            html.AppendLine("<p class=\"well\">The simulation found no configuration risks to availability or data.</p>");
            return;
        }

        html.AppendLine("<ol class=\"advice\">");
        foreach (var item in advice)
        {
            html.AppendLine($"<li id=\"{Encode(item.Code)}\"><b>{Encode(item.Text)}.</b><span>{Encode(item.Remedy)}.</span></li>");
        }

        html.AppendLine("</ol>");
    }

    private static void Reasons(StringBuilder html, ValueList<OutageSummary> rows)
    {
        var lost = rows.Where(row => row.Lost > 0).ToList();
        if (lost.Count == 0)
        {
            return;
        }

        html.AppendLine("<h2>Simulations that did not recover</h2><table><tr><th>simulated fault</th><th class=\"n\">simulations</th><th>reason</th><th>'ha rehearse' option to replay one example</th></tr>");
        foreach (var row in lost)
        {
            html.AppendLine(string.Create(CultureInfo.InvariantCulture,
                $"<tr><td>{Encode(row.Name)}</td><td class=\"n bad\">{row.Lost} of {row.Runs}</td><td>{string.Join("<br>", row.Why.Take(4).Select(Encode))}</td><td>--seed {row.LostSeed}</td></tr>"));
        }

        html.AppendLine("</table>");
    }

    private static void Table(StringBuilder html, ValueList<OutageSummary> rows)
    {
        html.AppendLine("<table><tr><th>resource</th><th class=\"n\">simulations with an outage</th><th class=\"n\">median outage</th>"
            + "<th class=\"n\">longest outage</th><th class=\"n\">simulations without recovery</th></tr>");
        foreach (var row in rows)
        {
            html.AppendLine(string.Create(CultureInfo.InvariantCulture,
                $"<tr><td>{Encode(row.Name)}</td><td class=\"n\">{row.Runs}</td><td class=\"n\">{Shown(row, row.Median)}</td>"
                + $"<td class=\"n\">{Shown(row, row.Worst)}</td><td class=\"n{(row.Lost > 0 ? " bad" : "")}\">{row.Lost}</td></tr>"));
        }

        html.AppendLine("</table>");
    }

    private static string Shown(OutageSummary row, TimeSpan time) => row.WorstSeed < 0 ? "-" : RehearsalText.FormatDuration(time);

    private static void AppendSecondFailures(StringBuilder html, ValueList<SecondFailure> pairs)
    {
        if (pairs.IsEmpty)
        {
            return;
        }

        html.AppendLine("<h2>Simulated failure of two nodes</h2><table><tr><th>first node to fail</th><th>second node to fail</th><th>result</th><th>'ha rehearse' option to replay one example</th></tr>");
        foreach (var pair in pairs)
        {
            var what = pair.Down.IsEmpty
                ? RehearsalText.Recovery(pair)
                : $"<span class=\"bad\">{Encode(string.Join(", ", pair.Down))} did not recover</span>: {Encode(pair.Why)}";
            html.AppendLine(string.Create(CultureInfo.InvariantCulture,
                $"<tr><td>{Encode(pair.First)}</td><td>{Encode(pair.Second)}</td><td>{what}</td><td>--seed {pair.Seed}</td></tr>"));
        }

        html.AppendLine("</table>");
    }

    private static void AppendWorstRun(StringBuilder html, RehearsalReport report)
    {
        if (report.WorstRun is not { } worst)
        {
            return;
        }

        var run = new RehearsalRun(report.Subject, worst.Schedule.Seed);
        run.Run();
        html.AppendLine("<h2>The worst run</h2>");
        var end = worst.IsRecovered
            ? $"Longest downtime of a resource: {RehearsalText.FormatDuration(worst.Worst)}."
            : $"<span class=\"bad\">No recovery: {Encode(string.Join("; ", worst.Why))}.</span>";
        html.AppendLine(string.Create(CultureInfo.InvariantCulture,
            $"<p class=\"lead\">Simulated scenario for random seed {worst.Schedule.Seed}: {Encode(worst.Schedule.Describe())}. {end}</p>"));
        html.AppendLine("<p class=\"lead\">This is the simulation with the longest outage, or one without recovery if there was any. "
            + "Each row shows when a node was powered on, or where a resource was running. The dashed line marks the failure.</p>");
        html.Append(RehearsalCharts.Timeline(report.Subject, run.Spans, run.FaultAt));
        html.AppendLine($"<details><summary>Event timeline</summary><pre>{Encode(run.RenderTimeline(120))}</pre></details>");
    }
}
