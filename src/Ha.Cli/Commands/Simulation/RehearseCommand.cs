using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Daemon.Hosting;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Simulation;
using Ha.Simulation.Faults;
using Ha.Simulation.Rehearsal;

namespace Ha.Cli.Commands.Simulation;

/// <summary>The <c>ha rehearse</c> command: runs a configuration file through many simulated failures and reports the
/// outages. It does not touch a real cluster.</summary>
internal static class RehearseCommand
{
    private const int MaxRuns = 1_000_000;

    private static readonly TimeSpan s_minDetection = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxDetection = TimeSpan.FromMinutes(10);

    private static readonly Argument<string?> s_file = new("file")
    {
        Description = "A configuration file, or a Pacemaker CIB in XML (default: /etc/ha/cluster.conf)",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<int> s_runs = new("--runs", "-n")
    {
        Description = "Simulate this many failure scenarios",
        DefaultValueFactory = _ => 1000,
    };

    private static readonly Option<string[]> s_faults = FaultOption();

    private static readonly Option<string> s_operation = Arguments.DurationOption(
        "--operation-time", "Assume that starting or stopping a resource normally takes at most this long (default: 2s)");

    private static readonly Option<string> s_detection = Arguments.DurationOption(
        "--detection-time", "Assume that a failed node is detected after this long "
            + "(default: the running cluster's value if that cluster has all the nodes in the file; otherwise token plus consensus from the file's totem section, or from corosync's defaults)");

    private static readonly Option<int?> s_seed = new("--seed")
    {
        Description = "Replay the simulation run with this number, as shown in the report of 'ha rehearse', and show its timeline. Always name the file, as in 'ha rehearse /etc/ha/cluster.conf --seed 15'. "
            + "Without a file, --seed replays one of HaCluster's own tests, not your configuration",
    };

    private static readonly Option<int> s_lines = new("--lines")
    {
        Description = "With --seed, print at most this many lines of simulated events",
        DefaultValueFactory = _ => 120,
    };

    private static readonly Option<bool> s_fromCluster = new("--from-cluster")
    {
        Description = "Start each run from the placement and the drained nodes of the running cluster",
    };

    private static readonly Option<string?> s_html = new("--html") { Description = "Also write an HTML report with charts to this file" };

    private static readonly Option<bool> s_exitCode = new("--exit-code")
    {
        Description = $"Exit with status {ExitCode.Degraded} if the simulation finds a risk in the configuration, such as a node that cannot be fenced",
    };

    private static readonly Option<string[]> s_allow = new("--allow-env")
    {
        Description = "Allow the configuration file to read the environment variables with these names, as ${NAME}",
        AllowMultipleArgumentsPerToken = true,
    };

    public static void AddTo(RootCommand root)
    {
        var command = new Command("rehearse", "Simulate failures against a configuration, and report the outages. The running cluster is not affected")
        {
            s_file, s_runs, s_faults, s_operation, s_detection, s_seed, s_lines, s_html, s_exitCode, s_allow,
            s_fromCluster,
        };
        s_runs.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }, ..] && int.TryParse(text, out var runs)
                && runs is < 1 or > MaxRuns)
            {
                result.AddError($"--runs must be a number from 1 to {MaxRuns}.");
            }
        });
        s_seed.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }, ..] && int.TryParse(text, out var seed) && seed < 0)
            {
                result.AddError("--seed must not be negative.");
            }
        });
        command.SetAction((parsed, cancel) => Run(CommandRoot.InvocationOf(parsed), parsed, cancel));
        root.Add(command);
    }

    private static Option<string[]> FaultOption()
    {
        var names = Enum.GetValues<RehearsalFault>().Select(RehearsalSchedule.NameOf).ToArray();
        var option = new Option<string[]>("--fault", "-f")
        {
            Description = $"Simulate only this kind of failure (repeatable): {RehearsalText.FaultLegend}",
        };
        option.AcceptKeywords(names);
        return option;
    }

    private static async Task<int> Run(Invocation call, ParseResult parsed, CancellationToken cancel)
    {
        var (seed, path) = (parsed.GetValue(s_seed), parsed.GetValue(s_file) ?? ClusterFileInput.DefaultPath);
        if (parsed.GetValue(s_file) is null && seed is { } own)
        {
            return ShowTestSeed(call, own, parsed.GetValue(s_lines));
        }

        if (Arguments.Duration(parsed.GetValue(s_detection)) is { } time
            && (time < s_minDetection || time > s_maxDetection))
        {
            return call.Fail(ExitCode.Usage, "--detection-time must be from 100ms to 10m.");
        }

        if (Environment.GetEnvironmentVariable(BackgroundProcess.ExitOnEofVariable) == "1")
        {
            new Thread(() =>
            {
                Console.In.ReadToEnd();
                Environment.Exit(ExitCode.Failed);
            }) { IsBackground = true }.Start();
        }

        if (seed is null)
        {
            ThroughputMode.Enter();
        }

        using var client = call.Connect();
        var isLive = parsed.GetValue(s_fromCluster);
        var (state, cluster, error) = isLive || File.Exists(call.Socket) ? await client.ReadCib(cancel) : default;
        if (isLive && error is not null)
        {
            return call.Fail(error);
        }

        var (code, subject) = Read(call, path, parsed, state, cluster);
        if (subject is null)
        {
            return code;
        }

        subject = isLive ? subject.From(cluster!, state!.Now ?? 0) : subject;
        return seed is { } one
            ? ShowRun(call, subject, one, parsed.GetValue(s_lines))
            : Rehearse(call, path, subject, parsed, cancel);
    }

    private static (int Code, RehearsalSubject? Subject) Read(
        Invocation call, string path, ParseResult parsed, CibReply? state, Cib? cluster)
    {
        var diagnostics = new DiagnosticList();
        var input = SimulationInput.Read(call, path, parsed.GetValue(s_allow), diagnostics, out var error);
        if (input is null)
        {
            foreach (var diagnostic in diagnostics.Items)
            {
                call.Error.WriteLine(CheckView.Line(diagnostic));
            }

            return error.Length > 0
                ? (call.Fail(ExitCode.BadData, error), null)
                : (call.Fail(ExitCode.BadConfiguration, $"{path} has errors. Run 'ha check {path}' for details."), null);
        }

        var subject = RehearsalSubject.Of(input.Cib.Configuration);
        if (Arguments.Duration(parsed.GetValue(s_operation)) is { } length)
        {
            subject = subject with { OperationTime = length };
        }

        var known = cluster is null ? [] : cluster.Configuration.Nodes.Select(node => node.Name)
            .Concat(MemberList.Of(cluster.Configuration)?.Members.Select(member => member.Name) ?? []);
        var real = state?.DetectionMs is { } ms && !subject.Hosts.Except(known).Any()
            && LostAfterOption.InFile(input.Cib.Configuration) is null
            ? TimeSpan.FromMilliseconds(ms) : subject.DetectionTime;
        subject = subject with { DetectionTime = Arguments.Duration(parsed.GetValue(s_detection)) ?? real };
        return (subject.Hosts.Count, subject.Resources.Count) switch
        {
            (0, _) => (call.Fail(ExitCode.BadConfiguration, $"{path} has no nodes, so there is nothing to simulate. List them in a nodes section, or run this command on a cluster node."), null),
            ( > RehearsalSubject.MaxHosts, _) => (call.Fail(
                ExitCode.BadConfiguration,
                $"{path} has {subject.Hosts.Count} nodes, but at most {RehearsalSubject.MaxHosts} can be simulated."), null),
            (_, 0) => (call.Fail(ExitCode.BadConfiguration, $"{path} has no enabled resources, so there is nothing to simulate."), null),
            _ => (ExitCode.Ok, subject),
        };
    }

    private static int Rehearse(
        Invocation call, string path, RehearsalSubject subject, ParseResult parsed, CancellationToken cancel)
    {
        var wanted = (parsed.GetValue(s_faults) ?? []).ToHashSet(StringComparer.Ordinal);
        var kinds = RehearsalSchedule.KindsFor(subject)
            .Where(kind => wanted.Count == 0 || wanted.Contains(RehearsalSchedule.NameOf(kind))).ToValueList();
        if (kinds.IsEmpty)
        {
            var lack = subject.Hosts.Count > 1 ? "no fence device"
                : subject.Devices.IsEmpty ? "only one node and no fence device" : "only one node";
            return call.Fail(
                ExitCode.Usage, $"The failures selected with --fault ({string.Join(", ", wanted)}) cannot be simulated, because this configuration has {lack}.");
        }

        var began = TimeProvider.System.GetTimestamp();
        var report = RehearsalBatch.Run(subject, kinds, parsed.GetValue(s_runs), cancel);
        var took = TimeProvider.System.GetElapsedTime(began);
        if (parsed.GetValue(s_html) is { } page && !call.WriteFile(page, RehearsalPage.Render(path, report)))
        {
            return ExitCode.Failed;
        }

        call.Print(
            RehearsalView.Of(path, report), ReplyJson.Default.RehearsalReply,
            _ => RehearsalText.Render(path, report, took));
        return !report.Problems.IsEmpty ? ExitCode.Failed
            : parsed.GetValue(s_exitCode) && !report.Advice.IsEmpty ? ExitCode.Degraded
            : ExitCode.Ok;
    }

    private static int ShowRun(Invocation call, RehearsalSubject subject, int seed, int lines)
    {
        var run = new RehearsalRun(subject, seed);
        var outcome = run.Run();
        call.Print(
            new RehearsalRunReply
            {
                Seed = seed,
                Fault = outcome.Schedule.Describe(),
                Problem = outcome.Problem.Length > 0 ? outcome.Problem : string.Join("; ", outcome.Why),
                Story = run.RenderTimeline(lines),
            },
            ReplyJson.Default.RehearsalRunReply, reply => RehearsalText.Render(reply, outcome));
        return outcome.Problem.Length > 0 ? ExitCode.Failed : ExitCode.Ok;
    }

    // Replays a seed of the project's own simulation tests, for reporting or debugging a failure that they found.
    private static int ShowTestSeed(Invocation call, int seed, int lines)
    {
        var run = new SeedRun(seed).Run();
        if (run.Problem.Length > 0)
        {
            run = ScheduleShrinker.Shrink(run);
        }

        call.Print(
            new RehearsalRunReply
            {
                Seed = seed,
                Fault = string.Join("; ", run.Faults.Take(run.FaultCount)),
                Problem = run.Problem,
                Story = run.Explain(lines),
            },
            ReplyJson.Default.RehearsalRunReply, reply => reply.Story);
        return run.Problem.Length > 0 ? ExitCode.Failed : ExitCode.Ok;
    }
}
