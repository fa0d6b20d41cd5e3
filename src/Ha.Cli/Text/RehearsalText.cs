using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Simulation.Rehearsal;

namespace Ha.Cli.Text;

/// <summary>Formats a failure simulation report as text for the terminal.</summary>
internal static class RehearsalText
{
    /// <summary>The names of the simulated faults, each with its meaning.</summary>
    public const string FaultLegend = "lose-node (a node and its BMC lose power), lose-two (two nodes lose power), split (network partition), "
        + "slow-fencing (a node crashes and fencing is slow), fencing-device-dead (a node crashes while its fence device is down), agent-hangs (a resource operation hangs), "
        + "resource-dies (a resource crashes), rolling-restart (each node reboots in turn), node-crashes (a node crashes, but its BMC works), program-dies (the ha daemon crashes)";

    /// <summary>Formats the whole report.</summary>
    /// <param name="path">The configuration file.</param>
    /// <param name="report">The report.</param>
    /// <param name="took">The real time that the simulation took.</param>
    public static string Render(string path, RehearsalReport report, TimeSpan took)
    {
        var text = new StringBuilder();
        var subject = report.Subject;
        text.AppendLine(CultureInfo.InvariantCulture,
            $"{path}: {subject.Hosts.Count} nodes, {subject.Resources.Count} resources; {report.Outcomes.Count} simulation runs, {report.Hours:0.0} simulated hours, computed in {took.TotalSeconds:0.0} s");
        text.AppendLine(CultureInfo.InvariantCulture,
            $"Assumptions: a node failure is detected after {FormatDuration(subject.DetectionTime)}, and starting or stopping a resource normally takes up to {FormatDuration(subject.OperationTime)}.");
        text.AppendLine(report.Problems.IsEmpty ? "No resource ever ran on more nodes than allowed." : "THE SIMULATED CLUSTER BEHAVED UNSAFELY. This is a bug in HaCluster; please report it.");
        foreach (var problem in report.Problems)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  Violated HaCluster's internal safety check {problem.Problem} (replay with --seed {problem.Schedule.Seed})");
        }

        foreach (var name in report.NeverRan)
        {
            text.AppendLine(CultureInfo.InvariantCulture,
                $"In at least one simulation, {name} was already down before the simulated failure, so its downtime was not measured there. Run 'ha simulate' on the same file to see whether it can start.");
        }

        Table(text, "outage by fault", report.ByFault);
        Table(text, "outage by resource (counts only simulations in which it was down)", report.ByResource);
        AppendSecondFailures(text, report.SecondFailures);
        text.AppendLine().AppendLine($"To replay a run, use 'ha rehearse {path} --seed N' with a seed shown above. 'ha rehearse --help' explains the fault names.");
        Advice(text, report.Advice);
        return text.ToString();
    }

    /// <summary>Formats the timeline and outcome of a single run.</summary>
    public static string Render(RehearsalRunReply reply, RehearsalOutcome outcome)
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"Simulated scenario for random seed {reply.Seed}: {reply.Fault}").AppendLine();
        text.Append(reply.Story).AppendLine();
        foreach (var outage in outcome.Outages)
        {
            text.AppendLine(CultureInfo.InvariantCulture,
                $"{outage.Resource}: {(outage.Down == TimeSpan.Zero ? "no downtime" : $"down for {FormatDuration(outage.Down)}")}"
                + $"{(outage.IsRecovered ? "" : $", and did not recover before the simulation ended ({outage.Why})")}");
        }

        if (outcome.Problem.Length > 0)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"The simulated cluster behaved unsafely (violated HaCluster's internal safety check {outcome.Problem}). This is a bug in HaCluster; please report it.");
        }

        return text.ToString();
    }

    /// <summary>Formats a duration compactly, with less precision for longer ones.</summary>
    public static string FormatDuration(TimeSpan time) => time.TotalSeconds switch
    {
        0 => "none",
        < 10 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s"),
        < 600 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} s"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0.0} min"),
    };

    /// <summary>Describes a failure of two nodes from which all resources recovered.</summary>
    public static string Recovery(SecondFailure pair) => pair.Worst == TimeSpan.Zero
        ? "no resource had any downtime" : $"all resources recover within {FormatDuration(pair.Worst)}";

    private static void Table(StringBuilder text, string title, ValueList<OutageSummary> rows)
    {
        if (rows.IsEmpty)
        {
            return;
        }

        var width = Math.Max(title.Length, rows.Max(row => row.Name.Length));
        text.AppendLine().AppendLine($"{title.PadRight(width)}  simulations  median outage  worst outage  simulations ending in outage");
        foreach (var row in rows)
        {
            text.Append(CultureInfo.InvariantCulture,
                $"{row.Name.PadRight(width)}  {row.Runs,11}  {(row.WorstSeed < 0 ? "-" : FormatDuration(row.Median)),13}  "
                + $"{(row.WorstSeed < 0 ? "-" : FormatDuration(row.Worst)),12}  {(row.Lost == 0 ? "-" : row.Lost),28}");
            text.AppendLine(CultureInfo.InvariantCulture,
                $"{(row.WorstSeed < 0 || row.Worst == TimeSpan.Zero ? "" : $"   worst: --seed {row.WorstSeed}")}{(row.Lost == 0 ? "" : $"   not recovered: --seed {row.LostSeed}")}");
            foreach (var why in row.Why.Take(3))
            {
                text.AppendLine($"    {why}");
            }
        }
    }

    private static void AppendSecondFailures(StringBuilder text, ValueList<SecondFailure> pairs)
    {
        if (pairs.IsEmpty)
        {
            return;
        }

        text.AppendLine().AppendLine("simulated failure of two nodes, one after the other");
        foreach (var pair in pairs)
        {
            text.AppendLine(CultureInfo.InvariantCulture,
                $"  {pair.First} fails, then {pair.Second}: "
                + $"{(pair.Down.IsEmpty ? Recovery(pair) : $"{string.Join(", ", pair.Down)} did not recover; {pair.Why}")}  (replay with --seed {pair.Seed})");
        }
    }

    private static void Advice(StringBuilder text, ValueList<Advice> advice)
    {
        text.AppendLine().AppendLine(advice.IsEmpty ? "The simulation found no configuration risks to availability or data." : "configuration risks to availability or data");
        foreach (var (index, item) in advice.Index())
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"  {index + 1}. {item.Text}.  (risk ID: {item.Code})");
            text.AppendLine(CultureInfo.InvariantCulture, $"     {item.Remedy}.");
        }
    }
}
