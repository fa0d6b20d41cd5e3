using System.CommandLine;
using System.CommandLine.Completions;
using System.Data.Common;
using System.Diagnostics;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Resources.Database.Workload;

namespace Ha.Cli.Commands.Failover;

/// <summary>The <c>ha test failover</c> command. Clients write numbered rows to the database's address during a
/// failure, and afterward every acknowledged row is verified. It acts as an ordinary database client and needs no local
/// daemon.</summary>
internal static class TestCommand
{
    private static readonly WorkloadPlan s_default = new() { Host = "" };

    // Returns the database types that can be tested; the first is the default. This is a method, not a field, so that
    // the agents are loaded only when this command runs and not on every start of ha.
    private static WorkloadKind[] Kinds(CommandRoot root) =>
        [.. root.Agents.All.Select(agent => agent.Workload).OfType<WorkloadKind>()];

    public static void AddTo(CommandRoot root) => root.Add(new Command("test", "Try a cluster under load, and judge it")
    {
        Failover(root),
    });

    private static Command Failover(CommandRoot root)
    {
        var host = new Argument<string>("host")
        {
            Description = "Where the primary is reached: its address, or several hosts with commas",
        };
        var kind = new Option<string>("--kind") { Description = "What the servers are (postgresql)" };
        kind.CompletionSources.Add(_ => Kinds(root).Select(one => new CompletionItem(one.Name)));
        kind.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var word }] && Array.TrueForAll(Kinds(root), one => one.Name != word))
            {
                result.AddError($"Argument '{word}' not recognized. Must be one of:"
                    + string.Concat(Kinds(root).Select(one => $"\n\t'{one.Name}'")));
            }
        });
        var port = new Option<int?>("--port") { Description = "Port of the servers (5432; of mariadb 3306, of redis 6379)" };
        var database = new Option<string>("--database") { Description = "The database (postgres; of mariadb test, of redis 0)" };
        var user = new Option<string>("--user")
        {
            Description = "Who connects (postgres; of mariadb root, of redis default); his password is in PGPASSWORD or a password file, in MYSQL_PWD or REDISCLI_AUTH",
        };
        var length = Arguments.DurationOption("--for", "How long the clients write (30s)");
        var writers = Clients("--writers", "Clients that write", s_default.Writers, 1);
        var readers = Clients("--readers", "Clients that read", s_default.Readers, 0);
        var pause = Arguments.DurationOption("--pause", "Pause of a writer after an acknowledged row (1ms)");
        var attempt = Arguments.DurationOption("--attempt", "After this long without an answer a client tries anew (1s)");
        var settle = Arguments.DurationOption("--settle", "How long a primary may take to accept a write at the end (60s)");
        var run = new Option<string>("--run") { Description = "A shell command that breaks something, while the clients write" };
        var after = Arguments.DurationOption("--run-after", "When it is run (a third of the time)");
        var then = Arguments.DurationOption("--then", "How long the clients go on after that command; --for is the most then");
        var keep = new Option<bool>("--keep") { Description = "Leave the table ha_test_failover in place" };
        var command = new Command("failover", "Write through a failover; is every acknowledged row there afterwards?")
        {
            host, kind, port, database, user, length, writers, readers, pause, attempt, settle, run, after, then, keep,
        };
        command.SetAction((parsed, cancel) =>
        {
            var kinds = Kinds(root);
            var servers = Array.Find(kinds, one => one.Name == parsed.GetValue(kind)) ?? kinds[0];
            var plan = s_default with
            {
                Host = parsed.GetRequiredValue(host),
                Port = parsed.GetValue(port) ?? servers.Port,
                Database = parsed.GetValue(database) ?? servers.Database,
                User = parsed.GetValue(user) ?? servers.User,
                Password = servers.PasswordName is { } name ? Environment.GetEnvironmentVariable(name) : null,
                Writers = parsed.GetValue(writers),
                Readers = parsed.GetValue(readers),
                Length = Arguments.Duration(parsed.GetValue(length)) ?? s_default.Length,
                Pause = Arguments.Duration(parsed.GetValue(pause)) ?? s_default.Pause,
                AttemptTimeout = Arguments.Duration(parsed.GetValue(attempt)) ?? s_default.AttemptTimeout,
                SettleTimeout = Arguments.Duration(parsed.GetValue(settle)) ?? s_default.SettleTimeout,
            };
            var fault = parsed.GetValue(run) is { } text
                ? new FaultInjection(
                    text, Arguments.Duration(parsed.GetValue(after)) ?? plan.Length / 3,
                    Arguments.Duration(parsed.GetValue(then)))
                : null;
            return Run(CommandRoot.InvocationOf(parsed), servers, plan, fault, parsed.GetValue(keep), cancel);
        });
        return command;
    }

    private static Option<int> Clients(string name, string description, int otherwise, int least)
    {
        var option = new Option<int>(name)
        {
            Description = $"{description} ({otherwise})",
            DefaultValueFactory = _ => otherwise,
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && int.TryParse(result.Tokens[0].Value, out var number)
                && (number < least || number > WorkloadPlan.MaxClients))
            {
                result.AddError($"{name} is a number from {least} to {WorkloadPlan.MaxClients}, not {number}");
            }
        });
        return option;
    }

    private static async Task<int> Run(
        Invocation call, WorkloadKind kind, WorkloadPlan plan, FaultInjection? fault, bool keep,
        CancellationToken cancel)
    {
        int? exitCode = null;
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        async Task During(CancellationToken end)
        {
            if (fault is not null)
            {
                exitCode = await InjectFault(call, fault, end);
                if (fault.Then is { } rest)
                {
                    enough.CancelAfter(rest);
                }
            }
        }

        try
        {
            call.Note($"{plan.Writers} writers and {plan.Readers} readers at {UserText.Printable(plan.Host)} for {plan.Length.TotalSeconds:0.#} s");
            var history = await kind.Run(plan, During, TimeProvider.System, enough.Token);
            var reply = FailoverText.Of(history, WorkloadChecks.Check(history), exitCode);
            call.Print(reply, ReplyJson.Default.FailoverReply, FailoverText.Text);
            if (!keep)
            {
                await Clean(call, kind, plan);
            }

            return reply.Good && exitCode is null or 0 ? ExitCode.Ok : ExitCode.Failed;
        }
        catch (Exception e) when (e is DbException or OperationCanceledException or IOException or ArgumentException)
        {
            return call.Fail(
                ExitCode.Unreachable,
                $"no server at {UserText.Printable(plan.Host)}:{plan.Port} accepts writes of {UserText.Printable(plan.User)}: "
                + $"{UserText.Printable(e.InnerException?.Message ?? e.Message)}");
        }
    }

    // The report has already been printed, so a cleanup failure does not affect the result.
    private static async Task Clean(Invocation call, WorkloadKind kind, WorkloadPlan plan)
    {
        try
        {
            await kind.Clean(plan, TimeProvider.System);
        }
        catch (Exception e) when (e is DbException or OperationCanceledException or IOException)
        {
            call.Note($"the table {plan.Table} is still there: {UserText.Printable(e.Message)}");
        }
    }

    // Runs the --run command with its stdout redirected to stderr, so that stdout contains only the report.
    private static async Task<int?> InjectFault(Invocation call, FaultInjection fault, CancellationToken end)
    {
        try
        {
            await Task.Delay(fault.After, TimeProvider.System, end);
        }
        catch (OperationCanceledException)
        {
            return null;
        }

        call.Note($"runs: {UserText.Printable(fault.Run)}");
        using var process = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", fault.Run + " >&2"]))!;
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode;
    }

    /// <summary>A fault to inject during the test.</summary>
    /// <param name="Run">The shell command that causes the fault.</param>
    /// <param name="After">How long after the clients start the command is run.</param>
    /// <param name="Then">How long the clients continue after the command exits; null to continue until the test's
    /// normal end.</param>
    private sealed record FaultInjection(string Run, TimeSpan After, TimeSpan? Then);
}
