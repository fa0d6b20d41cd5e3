using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>The role of a resource instance. The values are in ascending order, and the code compares them.</summary>
internal enum Role
{
    Unknown,
    Stopped,
    Started,
    Unpromoted,
    Promoted,
}

/// <summary>The kind of a resource.</summary>
internal enum ResourceKind
{
    Primitive,
    Group,
    Clone,
    Bundle,
}

/// <summary>The resource-discovery setting: whether a resource is probed on a node.</summary>
internal enum DiscoveryMode : byte
{
    Always,
    Never,
    Exclusive,
}

/// <summary>The multiple-active setting: what to do if a resource is found active on more than one node.</summary>
internal enum MultipleActive
{
    StopStart,
    Block,
    StopOnly,
    StopUnexpected,
}

/// <summary>What an action requires before it can run (the "requires" meta attribute).</summary>
internal enum Requirement
{
    Nothing,
    Quorum,
    Fencing,
}

/// <summary>The on-fail response to a failed operation. If several failures apply, the most severe response is
/// used.</summary>
internal enum FailureResponse
{
    Ignore,
    Demote,
    Restart,
    Block,
    Stop,
    Standby,
    Fence,
    RestartContainer,
    Ban,
    ResetRemote,
}

/// <summary>The no-quorum-policy: what a partition without quorum does.</summary>
internal enum QuorumPolicy
{
    Stop,
    Freeze,
    Ignore,
    Demote,
    Fence,
}

/// <summary>The names of actions, as used by agents and in the transition graph.</summary>
internal static class Tasks
{
    public const string Start = OperationName.Start;
    public const string Started = "running";
    public const string Stop = OperationName.Stop;
    public const string Stopped = "stopped";
    public const string Monitor = OperationName.Monitor;
    public const string Promote = OperationName.Promote;
    public const string Promoted = "promoted";
    public const string Demote = OperationName.Demote;
    public const string Demoted = "demoted";
    public const string Notify = OperationName.Notify;
    public const string Notified = "notified";
    public const string MigrateTo = OperationName.MigrateTo;
    public const string MigrateFrom = OperationName.MigrateFrom;
    public const string ReloadAgent = OperationName.ReloadAgent;
    public const string Cancel = "cancel";
    public const string Delete = "delete";
    public const string LrmDelete = "lrm_delete";
    public const string ClearFailCount = "clear_failcount";
    public const string Fence = "stonith";
    public const string Shutdown = "do_shutdown";
    public const string MaintenanceNodes = "maintenance_nodes";
}
