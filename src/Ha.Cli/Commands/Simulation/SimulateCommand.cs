using System.CommandLine;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Hocon;
using Ha.InformationBase.Records;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Cli.Commands.Simulation;

/// <summary>The <c>ha simulate</c> command: runs the scheduler on a file and shows what the cluster would do, like
/// crm_simulate. It does not touch a real cluster.</summary>
internal static class SimulateCommand
{
    private static readonly Argument<string?> s_file = new("file")
    {
        Description = "A configuration file, or a Pacemaker CIB in XML",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> s_cib = new("--cib", "-x") { Description = "The configuration file or Pacemaker CIB to simulate (same as the FILE argument)" };
    private static readonly Option<string?> s_at = new("--at", "-t") { Description = "Evaluate rules at this date and time" };
    private static readonly Option<string?> s_summary = new("--summary") { Description = "Write the summary of the cluster status and the planned actions to this file" };
    private static readonly Option<string?> s_graph = new("--graph", "-G") { Description = "Write the transition graph to this file, in XML" };
    private static readonly Option<string?> s_scores = new("--scores") { Description = "Write the placement scores to this file" };
    private static readonly Option<string?> s_dot = new("--dot", "-D") { Description = "Write the transition graph to this file, in Graphviz DOT format" };
    private static readonly Option<bool> s_all = new("--all-actions", "-a")
    {
        Description = "Include optional and unrunnable actions in the DOT graph",
    };

    private static readonly Option<bool> s_planOnly = new("--plan-only", "-R")
    {
        Description = "Show the planned actions without simulating their results",
    };

    private static readonly Option<bool> s_crm = new("--simulate", "-S")
    {
        Description = "Print the result in the format of 'crm_simulate -S' instead of the default format",
    };

    private static readonly Option<string?> s_batch = new("--batch")
    {
        Description = "Run one simulation for each line of this file. Each line has tab-separated fields: a base name for the result files in the --out directory, "
            + "a configuration or CIB file, and optionally a JSON array of 'ha simulate' options",
    };

    private static readonly Option<string?> s_out = new("--out") { Description = "Write the result files of the simulations listed in the --batch file to this directory", HelpName = "DIR" };

    private static readonly Option<string[]> s_allow = new("--allow-env")
    {
        Description = "Allow the configuration file to read the environment variable with this name, as ${NAME}",
    };

    public static void AddTo(RootCommand root)
    {
        var events = new SimulateOptions();
        var command = new Command("simulate", "Show the actions that the scheduler would plan for a configuration file or CIB, like crm_simulate")
        {
            s_file, s_cib, s_at, s_crm, s_summary, s_graph, s_scores, s_dot, s_all, s_planOnly, s_batch, s_out,
            s_allow,
        };
        events.AddTo(command);
        command.SetAction(parsed => parsed.GetValue(s_batch) is { } list
            ? Batch(CommandRoot.InvocationOf(parsed), list, parsed.GetValue(s_out), command, events)
            : SimulateOne(CommandRoot.InvocationOf(parsed), parsed, events));
        root.Add(command);
    }

    private static int SimulateOne(Invocation call, ParseResult parsed, SimulateOptions events)
    {
        if ((parsed.GetValue(s_cib) ?? parsed.GetValue(s_file)) is not { } path)
        {
            return call.Fail(ExitCode.Usage, "Specify a file, as in 'ha simulate /etc/ha/cluster.conf'.");
        }

        var isPrinted = parsed.GetValue(s_summary) is null;
        var isReported = isPrinted && (call.Json || !parsed.GetValue(s_crm));
        var asked = new SimulationRequest
        {
            Now = 0,
            WithGraph = parsed.GetValue(s_graph) is not null,
            GraphTo = parsed.GetValue(s_graph) is { } graph ? () => new StreamWriter(graph) : null,
            WithScores = parsed.GetValue(s_scores) is not null,
            WithReport = isReported,
        };
        var (code, result, now) = (ExitCode.Failed, default(SimulationResult), default(long?));
        try
        {
            (code, result) = Simulate(call, path, parsed, events, asked, out now);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot write {parsed.GetValue(s_graph)}: {e.Message}");
        }

        if (result is null)
        {
            return code;
        }

        if (isPrinted && !isReported)
        {
            call.Out.Write(PlainText.Lines(result.Summary));
        }
        else if (isReported)
        {
            call.Print(
                SimulationView.Of(result, now), ReplyJson.Default.SimulationReply, SimulationView.Text);
        }

        foreach (var (option, text) in new[]
            { (s_summary, result.Summary), (s_scores, result.Scores), (s_dot, result.Dot) })
        {
            if (parsed.GetValue(option) is { } file && !call.WriteFile(file, text))
            {
                return ExitCode.Failed;
            }
        }

        return ExitCode.Ok;
    }

    private static int Batch(Invocation call, string list, string? output, Command command, SimulateOptions events)
    {
        if (output is null || !File.Exists(list))
        {
            return call.Fail(ExitCode.Usage, output is null ? "--batch requires --out DIR." : $"The file {list} does not exist.");
        }

        Directory.CreateDirectory(output);
        var worst = ExitCode.Ok;
        foreach (var line in File.ReadLines(list).Where(line => line.Length > 0))
        {
            var parts = line.Split('\t');
            var arguments = parts.Length > 2 ? JsonSerializer.Deserialize(parts[2], ReplyJson.Default.StringArray) : [];
            var parsed = command.Parse(arguments ?? []);
            var (code, result) = parts.Length < 2 || parsed.Errors.Count > 0
                ? (call.Fail(ExitCode.Usage, $"Invalid batch line '{line}'. Expected tab-separated fields: a base name for the result files, an input file and optionally a JSON array of 'ha simulate' options."), null)
                : Simulate(call, parts[1], parsed, events, s_wholeCase, out _);
            if (result is null)
            {
                worst = code;
                continue;
            }

            foreach (var (end, text) in new[]
                { (".summary", result.Summary), (".graph", result.Graph), (".scores", result.Scores) })
            {
                if (!call.WriteFile(Path.Combine(output, parts[0] + end), text))
                {
                    return ExitCode.Failed;
                }
            }
        }

        return worst;
    }

    private static readonly SimulationRequest s_wholeCase = new() { Now = 0, WithGraph = true, WithScores = true };

    private static (int Code, SimulationResult? Result) Simulate(
        Invocation call, string path, ParseResult parsed, SimulateOptions events, SimulationRequest asked,
        out long? at)
    {
        at = null;
        var code = SimulationInput.Start(
            call, path, parsed.GetValue(s_allow), parsed.GetValue(s_at), out var start);
        if (start is null)
        {
            return (code, null);
        }

        // Warnings about individual cases are suppressed in batch mode.
        foreach (var diagnostic in ReferenceEquals(asked, s_wholeCase) ? [] : start.Diagnostics)
        {
            call.Error.WriteLine(CheckView.Line(diagnostic));
        }

        at = start.Remark.Length > 0 ? ClockCorrection.ToCalendar(start.Cib, start.Now) : null;
        var request = events.Read(parsed, asked with
        {
            Now = start.Now,
            TimeRemark = start.Remark,
            WithDot = parsed.GetValue(s_dot) is not null,
            WithAllActions = parsed.GetValue(s_all),
            WithExecution = !parsed.GetValue(s_planOnly),
        }, out var error);
        if (request is null)
        {
            return (call.Fail(ExitCode.Usage, error), null);
        }

        var result = PolicySimulation.Run(start.Cib, request);
        return result.Error.Length > 0 ? (call.Fail(ExitCode.NoSuchObject, result.Error), null) : (ExitCode.Ok, result);
    }
}
