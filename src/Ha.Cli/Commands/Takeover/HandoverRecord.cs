using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ha.Cli.Commands.Takeover;

internal enum Manager
{
    Pacemaker,
    HaCluster,
}

/// <summary>A cluster manager's state on one host.</summary>
internal enum ManagerState
{
    Stopped,

    /// <summary>It runs, but has no configuration or cannot tell its state.</summary>
    Starting,

    /// <summary>It is in the maintenance mode that a handover has set.</summary>
    Frozen,

    /// <summary>It is in a maintenance mode that an administrator has set.</summary>
    Paused,

    Managing,
}

/// <summary>The phases in order. One begins only when the one before it has succeeded on all nodes.</summary>
internal enum HandoverPhase
{
    Check,
    Freeze,
    Stop,
    Prepare,
    Start,
    Load,
    Compare,
    Resume,
    Done,
}

/// <summary>The frozen state of a cluster.</summary>
/// <param name="Of">The manager that it was taken from.</param>
/// <param name="Cib">The configuration and status as XML.</param>
/// <param name="Placement">One line for each active resource, with its node and role.</param>
internal sealed record Snapshot(Manager Of, string Cib, IReadOnlyList<string> Placement);

/// <summary>How far a change of the cluster manager has come. Each node stores it before it begins a phase.</summary>
/// <param name="Serial">Increases with each record, so that the nodes can agree on the latest.</param>
/// <param name="WasPaused">True to end in maintenance mode, because the cluster was in it before.</param>
/// <param name="EnabledOn">The nodes whose cluster manager starts at boot.</param>
internal sealed record HandoverRecord(
    long Serial, Manager Target, HandoverPhase Phase, bool WasPaused, IReadOnlyList<string> EnabledOn,
    Snapshot? Snapshot = null);

/// <summary>The state that a node sends to all nodes when its command starts.</summary>
internal sealed record HostState(
    Manager Wanted, ManagerState Pacemaker, ManagerState HaCluster, bool IsSourceEnabled, HandoverRecord? Record)
{
    public ManagerState Of(Manager manager) => manager == Manager.Pacemaker ? Pacemaker : HaCluster;
}

/// <summary>A node's message at the start, and after each phase.</summary>
internal sealed record HandoverMessage(
    string Node, HostState? State = null, Snapshot? Snapshot = null, string Error = "");

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true, UseStringEnumConverter = true)]
[JsonSerializable(typeof(HandoverMessage))]
[JsonSerializable(typeof(TakeoverCheckReply))]
[JsonSerializable(typeof(TakeoverReply))]
internal sealed partial class TakeoverJson : JsonSerializerContext;
