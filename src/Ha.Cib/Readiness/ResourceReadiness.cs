using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Readiness;

/// <summary>The states of a <see cref="ResourceReadiness"/>. They are a stored format.</summary>
public static class ReadinessStates
{
    /// <summary>Whether the node could run the resource.</summary>
    public const string Ready = "ready", NotReady = "not-ready", Unknown = "unknown";

    /// <summary>The states of a copy that was started outside the cluster.</summary>
    public const string CopyRunning = "running", CopyStopped = "stopped";
}

/// <summary>Whether one node could run one resource. The node judges only itself.</summary>
/// <param name="State">One of <see cref="ReadinessStates"/>.</param>
/// <param name="Reason">Why the node is not ready, or why that is unknown. No decision may read it.</param>
/// <param name="IsChanging">True while the state is too new to move a running service.</param>
/// <param name="MustLeave">True if the problem also affects a running resource, and not only its next start.</param>
/// <param name="IsFromLastRun">True if the problem was found while the resource ran here. Only running it again can
/// show a repair.</param>
/// <param name="IsStillUnreachable">True if the other nodes could not reach the address here, and have not reached it
/// anywhere since.</param>
/// <param name="SecondCopy">The state of a copy that was started outside the cluster; empty for none.</param>
/// <param name="Digests">One line "DIGEST NAME" for the unit, its program and each listed file.</param>
/// <param name="IsFirstTried">True if the address was unreachable here before it was on any other node.</param>
/// <param name="FailsCheck">True if the problem is this standby's own check of the service, so it keeps checking.</param>
/// <param name="LocalState">One line for each local directory in which the running service has data; null for
/// none.</param>
public sealed record ResourceReadiness(
    string State, string Reason = "", bool IsChanging = false, bool MustLeave = false, bool IsFromLastRun = false,
    bool IsStillUnreachable = false, string SecondCopy = "", string Digests = "",
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsFirstTried = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool FailsCheck = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? LocalState = null)
{
    /// <summary>The digest of a file that does not exist.</summary>
    public const string Missing = "missing";

    /// <summary>The digest of a line that says what was not compared, in place of a name. Release 1.0 finds no
    /// difference in such lines, and so ignores them.</summary>
    public const string NotCompared = "-";

    /// <summary>The entry that a report omits.</summary>
    public static ResourceReadiness Ready { get; } = new(ReadinessStates.Ready);

    /// <summary>Reads and writes a node's entries.</summary>
    public static NodeReport<ResourceReadiness> Report => AttributeKeys.Readiness;

    /// <summary>True if a problem is known.</summary>
    [JsonIgnore]
    public bool IsNotReady => State == ReadinessStates.NotReady;

    /// <summary>Returns the entry for a known problem.</summary>
    public static ResourceReadiness NotReady(string reason) => new(ReadinessStates.NotReady, reason);

    /// <summary>Returns the entry of a node that cannot find out.</summary>
    public static ResourceReadiness Unknown(string reason) => new(ReadinessStates.Unknown, reason);

    /// <summary>Returns what a node has published about a primitive.</summary>
    public static ResourceReadiness Of(NodeState? node, string resource) => Report.Of(node) is { } entries
        ? entries.GetValueOrDefault(resource) ?? Ready : Unknown("the node has not reported");
}
