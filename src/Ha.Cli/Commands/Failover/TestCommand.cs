using System.CommandLine;
using System.Data.Common;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Resources.Workload;

namespace Ha.Cli.Commands.Failover;

/// <summary>The <c>ha test failover</c> command. For a database, clients write numbered rows during a failure, and
/// afterward every acknowledged row is verified. Other services are handled by <see cref="ServiceTest"/>. It acts as an
/// ordinary client and needs no local daemon.</summary>
internal sealed class TestCommand(CommandRoot root)
{
    private static readonly WorkloadPlan s_default = new() { Host = "" };
    private static readonly TimeSpan s_maxDuration = TimeSpan.FromDays(7);

    private readonly Argument<string> _host = new("host")
    {
        Description = "The service's virtual IP or host name, or an http:// or https:// URL. For a database, you can list several hosts, separated by commas",
    };

    private readonly Option<string> _kind = new("--kind")
    {
        Description = "Test this kind of service: http, tcp, postgresql, mariadb or redis (default: http for a URL, otherwise postgresql)",
    };

    private readonly Option<int?> _port = new("--port") { Description = "Connect to this port (default: the standard port of the tested service; required for a plain TCP test)" };
    private readonly Option<string> _database = new("--database") { Description = "Write to this database (default: 'postgres' for PostgreSQL, 'test' for MariaDB, 0 for Redis)" };
    private readonly Option<string> _user = new("--user")
    {
        Description = "Connect as this database user (default: 'postgres' for PostgreSQL, 'root' for MariaDB, 'default' for Redis). The password is read from PGPASSWORD or .pgpass, MYSQL_PWD, or REDISCLI_AUTH",
    };

    private readonly Option<string> _length = Arguments.DurationOption("--for", "Run the test for this long (default: 30s)");
    private readonly Option<int> _writers = Clients("--writers", "The number of concurrent database clients that write rows", s_default.Writers, 1);
    private readonly Option<int> _readers = Clients("--readers", "The number of concurrent database clients that read rows", s_default.Readers, 0);
    private readonly Option<string> _pause = Arguments.DurationOption("--pause", "Wait this long between the requests that the test sends on each connection (default: 1ms for a database, otherwise 50ms)");
    private readonly Option<string> _attempt = Arguments.DurationOption("--attempt", "Count a request as failed after this long (default: 1s)");
    private readonly Option<string> _settle = Arguments.DurationOption("--settle", "At the end, wait at most this long for the service to recover (default: 60s)");
    private readonly Option<string> _run = new("--run") { Description = "Run this shell command during the test to cause the failover", HelpName = "COMMAND" };
    private readonly Option<string> _after = Arguments.DurationOption("--run-after", "Start the command given with --run this long after the test begins (default: a third of the test's duration, which --for sets)");
    private readonly Option<string> _then = Arguments.DurationOption("--then", "Continue the test for only this long after the command given with --run exits. The time limit set by --for still applies");
    private readonly Option<bool> _keep = new("--keep") { Description = "Keep the table that the test writes to (ha_test_failover), instead of dropping it at the end" };

    // This is a property, not a field, so that the agents are loaded only when this command runs and not on every start
    // of ha. The first kind is the default.
    private WorkloadKind[] Databases => [.. root.Agents.All.Select(agent => agent.Workload).OfType<WorkloadKind>()];

    private IEnumerable<string> KindNames => Databases.Select(one => one.Name).Concat(["http", "tcp"]);

    public static void AddTo(CommandRoot root) => root.Add(new Command("test", "Test the whole cluster, or one failover from a client's point of view")
    {
        ClusterTestCommands.Cluster(), ClusterTestCommands.Report(), new TestCommand(root).Failover(),
    });

    private Command Failover()
    {
        _kind.AcceptKeywords([.. KindNames]);
        var command = new Command("failover", "Measure the outage of a TCP, HTTP or database service, and verify that a database loses no writes")
        {
            _host, _kind, _port, _database, _user, _length, _writers, _readers, _pause, _attempt, _settle, _run, _after,
            _then, _keep,
        };
        command.SetAction(Run);
        return command;
    }

    private static Option<int> Clients(string name, string description, int otherwise, int least)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => otherwise };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && int.TryParse(result.Tokens[0].Value, out var number)
                && (number < least || number > WorkloadPlan.MaxClients))
            {
                result.AddError($"{name} must be a number from {least} to {WorkloadPlan.MaxClients}, not {number}.");
            }
        });
        return option;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancel)
    {
        TimeSpan? Duration(Option<string> option) => Arguments.Duration(parsed.GetValue(option));
        var (call, host) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(_host));
        if (Array.Find([_length, _pause, _attempt, _settle, _after, _then], one => Duration(one) > s_maxDuration)
            is { } tooLong)
        {
            return call.Fail(ExitCode.Usage, $"{tooLong.Name} must be at most {s_maxDuration.TotalDays:0}d.");
        }

        var plan = s_default with
        {
            Host = host,
            Writers = parsed.GetValue(_writers),
            Readers = parsed.GetValue(_readers),
            Length = Duration(_length) ?? s_default.Length,
            Pause = Duration(_pause) ?? s_default.Pause,
            AttemptTimeout = Duration(_attempt) ?? s_default.AttemptTimeout,
            SettleTimeout = Duration(_settle) ?? s_default.SettleTimeout,
        };
        var fault = parsed.GetValue(_run) is { } text
            ? new FaultInjection(text, Duration(_after) ?? plan.Length / 3, Duration(_then)) : null;
        var kind = parsed.GetValue(_kind) ?? (ServiceProbe.IsUrl(host) ? "http" : Databases[0].Name);
        if (Array.Find(Databases, one => one.Name == kind) is { } servers)
        {
            plan = plan with
            {
                Port = parsed.GetValue(_port) ?? servers.Port,
                Database = parsed.GetValue(_database) ?? servers.Database,
                User = parsed.GetValue(_user) ?? servers.User,
                Password = servers.PasswordName is { } name ? Environment.GetEnvironmentVariable(name) : null,
            };
            return await TestDatabase(call, parsed, servers, plan, fault, cancel);
        }

        if (ServiceProbe.TargetOf(kind, host, parsed.GetValue(_port)) is not { } target)
        {
            return call.Fail(
                ExitCode.Usage,
                "The address to test is incomplete or invalid. Specify a URL such as http://10.0.0.100/. To test a TCP service, specify a host and add '--kind tcp --port PORT', where PORT is from 1 to 65535.");
        }

        var interval = TimeSpan.FromMilliseconds(
            Math.Max(1, (Duration(_pause) ?? ServiceTest.DefaultInterval).TotalMilliseconds));
        return await new ServiceTest(
            new ServiceProbe(target, plan.AttemptTimeout), plan.Length, interval, plan.SettleTimeout)
            .Run(call, fault, cancel);
    }

    private async Task<int> TestDatabase(
        Invocation call, ParseResult parsed, WorkloadKind kind, WorkloadPlan plan, FaultInjection? fault,
        CancellationToken cancel)
    {
        int? exitCode = null;
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        async Task During(CancellationToken end) =>
            exitCode = fault is null ? null : await fault.Inject(call, enough, end);
        try
        {
            call.Note($"Testing {kind.Name} at {UserText.Printable(plan.Host)} with {plan.Writers} writers and {plan.Readers} readers for up to {plan.Length.TotalSeconds:0.#} s.");
            var history = await kind.Run(plan, During, TimeProvider.System, enough.Token);
            var reply = FailoverText.Of(history, WorkloadChecks.Check(history), exitCode);
            call.Print(reply, ReplyJson.Default.FailoverReply, FailoverText.Text);
            if (!parsed.GetValue(_keep))
            {
                await Clean(call, kind, plan);
            }

            return reply.Good && exitCode is null or 0 ? ExitCode.Ok : ExitCode.Failed;
        }
        catch (Exception e) when (e is DbException or OperationCanceledException or IOException or ArgumentException)
        {
            var cause = e.InnerException ?? e;
            return call.Fail(
                ExitCode.Unreachable,
                $"Cannot write to {kind.Name} at {UserText.Printable(plan.Host)}:{plan.Port} as user {UserText.Printable(plan.User)} "
                + $"({(cause is OperationCanceledException ? "no primary responded in time" : UserText.Printable(cause.Message).TrimEnd('.'))})."
                + (parsed.GetValue(_kind) is null ? $" If the service is not {kind.Name}, use --kind with one of {string.Join(", ", KindNames.Skip(1))}." : ""));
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
            call.Note($"Cannot remove the test data ({plan.Table}): "
                + $"{(e is OperationCanceledException ? "the database did not respond in time" : UserText.Printable(e.Message).TrimEnd('.'))}. You can remove it manually.");
        }
    }
}
