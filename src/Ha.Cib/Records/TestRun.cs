using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Records;

/// <summary>What a client saw of one service during one step of <c>ha test cluster</c>.</summary>
/// <param name="Service">The resource.</param>
/// <param name="Ms">The longest time in which no request succeeded.</param>
/// <param name="Rows">For a database, the number of acknowledged rows, which were all read back.</param>
public sealed record TestOutage(string Service, long Ms, long? Rows = null);

/// <summary>The software of a tested host.</summary>
/// <param name="Node">The node.</param>
/// <param name="Version">The version of ha.</param>
/// <param name="System">The distribution and the kernel.</param>
/// <param name="SeLinux">The SELinux mode.</param>
/// <param name="Agents">The packages of the agents in use, each with its version.</param>
public sealed record TestedHost(
    string Node, string Version, string System, string SeLinux, IReadOnlyList<string> Agents);

/// <summary>One step of <c>ha test cluster</c>.</summary>
/// <param name="Kind">One of the kinds below.</param>
/// <param name="Node">The node that it acts on, or the destination of a move. It is empty until the step begins if it
/// is the node of the resource.</param>
/// <param name="Resource">The service that it is about, or empty.</param>
/// <param name="Devices">The fence devices that it uses, joined with "+".</param>
/// <param name="State">One of the states below.</param>
/// <param name="Text">Why it has failed or was skipped.</param>
/// <param name="Seconds">How long it took until the cluster was healthy again.</param>
/// <param name="Outages">What clients saw; null if nothing was measured.</param>
public sealed record TestStep(
    string Kind, string Node = "", string Resource = "", string Devices = "", string State = TestStep.Planned,
    string Text = "", long Seconds = 0, IReadOnlyList<TestOutage>? Outages = null)
{
    /// <summary>The kinds without an outage.</summary>
    public const string Inspect = "inspect", Health = "health", RestartDaemon = "restart-daemon";

    /// <summary>The kinds that reset no host.</summary>
    public const string Move = "move", Kill = "kill", Isolate = "isolate";

    /// <summary>The kinds that reset a host.</summary>
    public const string Fence = "fence", Failover = "failover", HangDaemon = "hang-daemon", CutLink = "cut-link";

    /// <summary>The states.</summary>
    public const string Planned = "not-run", Passed = "passed", Failed = "failed", Skipped = "skipped";

    /// <summary>The state of a step that was interrupted.</summary>
    public const string Canceled = "canceled";

    /// <summary>True if the step ends with the reset of a host.</summary>
    [JsonIgnore]
    public bool ResetsHost => Kind is Fence or Failover or HangDaemon or CutLink;
}

/// <summary>The plan and the results of <c>ha test cluster</c>. The procedure carries it while it runs.</summary>
/// <param name="StartedBy">The user.</param>
/// <param name="StartedAt">When it began, in Unix seconds.</param>
/// <param name="Revision">The revision of the configuration.</param>
/// <param name="HasOutages">False for a run with --no-outages.</param>
/// <param name="Steps">The steps in order.</param>
/// <param name="NotTested">What the plan leaves out, and why.</param>
/// <param name="Hosts">The hosts that have been inspected.</param>
/// <param name="Verdict">One of the verdicts below.</param>
/// <param name="EndedAt">When it ended, in Unix seconds; 0 while it runs.</param>
/// <param name="NotRestored">The services that could not be returned to their nodes.</param>
public sealed record TestRun(
    string StartedBy, long StartedAt, long Revision, bool HasOutages, IReadOnlyList<TestStep> Steps,
    IReadOnlyList<string> NotTested, IReadOnlyList<TestedHost> Hosts, string Verdict = TestRun.Running,
    long EndedAt = 0, IReadOnlyList<string>? NotRestored = null) : OptionRecord<TestRun>
{
    /// <summary>The value of the procedure that has the run.</summary>
    public const string ValueName = "run";

    /// <summary>The verdicts.</summary>
    public const string Running = "running", Passed = "passed", Failed = "failed", Canceled = "canceled";

    /// <summary>The stored form.</summary>
    [JsonIgnore]
    public string Json => RecordKeys.TestRuns.Format(this);

    /// <summary>Returns the end of the option's name. A scheduled run without outages must not replace the report of a
    /// full one.</summary>
    public static string SuffixOf(bool hasOutages) => hasOutages ? "" : "-without-outages";
}

// The property names are a stored format.
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TestRun))]
[JsonSerializable(typeof(List<FailoverProof>), TypeInfoPropertyName = "Proofs")]
[JsonSerializable(typeof(List<WatchdogProof>), TypeInfoPropertyName = "Watchdogs")]
internal sealed partial class TestRunJson : JsonSerializerContext;
