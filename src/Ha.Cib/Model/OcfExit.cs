namespace Ha.InformationBase.Model;

/// <summary>Exit codes of resource agents, as the OCF Resource Agent API defines them.</summary>
public static class OcfExit
{
    /// <summary>OCF_SUCCESS. From a monitor: the resource is running, and is not promoted.</summary>
    public const int Ok = 0;

    /// <summary>OCF_ERR_GENERIC: an unspecified error.</summary>
    public const int Failed = 1;

    /// <summary>OCF_ERR_UNIMPLEMENTED: the agent does not support the action.</summary>
    public const int Unimplemented = 3;

    /// <summary>OCF_ERR_INSTALLED: software that the resource needs is missing on this node.</summary>
    public const int NotInstalled = 5;

    /// <summary>OCF_ERR_CONFIGURED: the parameters are invalid, so the resource cannot run on any node.</summary>
    public const int Misconfigured = 6;

    /// <summary>OCF_NOT_RUNNING: the resource is cleanly stopped.</summary>
    public const int NotRunning = 7;

    /// <summary>OCF_RUNNING_PROMOTED: the resource is running in the promoted role.</summary>
    public const int RunningPromoted = 8;

    /// <summary>OCF_FAILED_PROMOTED: the resource has failed and may still be promoted.</summary>
    public const int FailedPromoted = 9;

    /// <summary>OCF_DEGRADED: the resource is running, but is more likely to fail.</summary>
    public const int Degraded = 190;

    /// <summary>OCF_DEGRADED_PROMOTED: the resource is promoted, but is more likely to fail.</summary>
    public const int DegradedPromoted = 191;
}
