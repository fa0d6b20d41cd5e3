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
    public const string Start = "start";
    public const string Started = "running";
    public const string Stop = "stop";
    public const string Stopped = "stopped";
    public const string Monitor = "monitor";
    public const string Promote = "promote";
    public const string Promoted = "promoted";
    public const string Demote = "demote";
    public const string Demoted = "demoted";
    public const string Notify = "notify";
    public const string Notified = "notified";
    public const string MigrateTo = "migrate_to";
    public const string MigrateFrom = "migrate_from";
    public const string ReloadAgent = "reload-agent";
    public const string Cancel = "cancel";
    public const string Delete = "delete";
    public const string LrmDelete = "lrm_delete";
    public const string ClearFailCount = "clear_failcount";
    public const string Fence = "stonith";
    public const string Shutdown = "do_shutdown";
    public const string MaintenanceNodes = "maintenance_nodes";
    public const string OneOrMore = "one-or-more";
}
