using System.Globalization;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>Reads and writes the values of a <see cref="ClusterTest"/>'s record. Their names are a stored
/// format.</summary>
internal sealed class TestState(Procedure procedure)
{
    /// <summary>Each step runs through these phases, or some of them.</summary>
    public const string Prepare = "prepare", Watch = "watch", Drain = "drain", Act = "act", Verify = "verify";
    public const string Recover = "recover", Measure = "measure";

    /// <summary>The phases after the last step.</summary>
    public const string Restore = "restore", Ended = "ended";

    /// <summary>The node that runs the clients, and the node that the test has put in standby.</summary>
    public const string Observer = "observer", Drained = "drained";

    /// <summary>Set when the services are back after a failed step, so that the observer stops its clients.</summary>
    public const string IsMeasuring = "measuring";

    /// <summary>The driver of the watchdog that the step tests; empty if something else resets the host.</summary>
    public const string Watchdog = "watchdog";

    /// <summary>Set when a daemon's restart has ended the test, which then disproves no failover.</summary>
    public const string IsInterrupted = "interrupted";

    /// <summary>Lists of services: those under test, those whose node was fenced, and those sent home.</summary>
    public const string Services = "services", FailedOver = "failed-over", Restored = "restored";

    /// <summary>Prefixes of values for each service: its node at the start of the test, and of the step.</summary>
    public const string Home = "home ", Holder = "holder ";

    private const string RunValue = TestRun.ValueName, IndexValue = "step", BeganValue = "began";
    private const string Daemon = "daemon ", User = "db-user", Database = "db-name", Secret = "db-secret";

    public Procedure Procedure => procedure;

    public TestRun Run { get; } = TestRun.Parse(procedure.Value(RunValue)) ?? new("", 0, 0, false, [], [], []);

    /// <summary>The run, with the step that is under way marked as running.</summary>
    public TestRun Progress => Step.State == TestStep.Planned && procedure.Phase is not (Prepare or Restore)
        ? new TestState(With(Step with { State = TestRun.Running })).Run : Run;

    public int Index => (int)Number(IndexValue);

    /// <summary>The current step, or the last one after all have ended.</summary>
    public TestStep Step => Run.Steps.ElementAtOrDefault(Math.Min(Index, Run.Steps.Count - 1)) ?? new(TestStep.Health);

    /// <summary>When the step left <see cref="Prepare"/>, in Unix seconds.</summary>
    public long Began => Number(BeganValue);

    /// <summary>Identifies the step among those of all runs.</summary>
    public string StepId => StepIdOf(procedure);

    public TestOptions Login => new(
        DbUser: procedure.Value(User), DbName: procedure.Value(Database), DbSecret: procedure.Value(Secret));

    /// <summary>The nodes whose daemons ran when the step began.</summary>
    public IEnumerable<string> Nodes =>
        from pair in procedure.Values ?? []
        where pair.Key.StartsWith(Daemon, StringComparison.Ordinal) && pair.Value.Length > 0
        select pair.Key[Daemon.Length..];

    public static string StepIdOf(Procedure procedure) => $"{procedure.Id}-{procedure.Value(IndexValue)}";

    public static Procedure Of(Procedure wanted, TestRun run, TestOptions options) => wanted
        .With(RunValue, run.Json).With(IndexValue, "0")
        .With(User, options.DbUser ?? "").With(Database, options.DbName ?? "").With(Secret, options.DbSecret ?? "");

    /// <summary>Returns the incarnation of a node's daemon, or an empty string unless it has joined.</summary>
    public static string DaemonOf(Cib cib, string node) =>
        cib.Status.Find(node) is { IsMember: true, IsProcessUp: true, Join: "member" } state ? state.Incarnation : "";

    /// <summary>True if the node still has the daemon that it had when the step began.</summary>
    public bool HasSameDaemon(Cib cib, string node) =>
        DaemonOf(cib, node) is { Length: > 0 } daemon && daemon == procedure.Value(Daemon + node);

    /// <summary>True if the node has joined with another boot ID than when the step began.</summary>
    public bool HasRebooted(Cib cib, string node) => HostIdentity.In(DaemonOf(cib, node)) is { } host
        && HostIdentity.In(procedure.Value(Daemon + node)) is { } before && host.Boot != before.Boot;

    public Procedure With(TestRun run) => procedure.With(RunValue, run.Json);

    public Procedure With(TestStep step) =>
        With(Run with { Steps = [.. Run.Steps.Select((one, index) => index == Index ? step : one)] });

    /// <summary>Returns the record with the step, its time, and the daemons that run now.</summary>
    public Procedure Begin(TestStep step, Cib cib, long now) => cib.Configuration.Nodes.Aggregate(
        With(step).With(BeganValue, now.ToString(CultureInfo.InvariantCulture)),
        (record, node) => record.With(Daemon + node.Name, DaemonOf(cib, node.Name)));

    /// <summary>Returns the step that records the current step's result, and goes on to the next.</summary>
    public ProcedureStep End(TestStep result) => new(
        With(result).With(Observer).With(IndexValue, (Index + 1).ToString(CultureInfo.InvariantCulture)) with
        {
            Phase = Index + 1 < Run.Steps.Count ? Prepare : Restore,
        });

    /// <summary>Returns the step that records a failure, after which the test restores the cluster.</summary>
    public ProcedureStep Fail(string why, int code = ExitCode.NotAchieved) => new(
        With(Step with { State = TestStep.Failed, Text = why }) with
        {
            State = ProcedureStates.Canceling,
            Code = code,
            Error = $"The cluster test{(Run.HasOutages ? "" : " without outages")} has failed at step {Index + 1} ({TestText.Of(Step)}). {why.TrimEnd('.')}.",
        });

    private long Number(string name) =>
        long.TryParse(procedure.Value(name), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
