namespace Ha.Resources.Agents;

/// <summary>The exit codes of resource agents. Source: OCF resource agent API 1.1.</summary>
internal static class OcfExit
{
    /// <summary>OCF_SUCCESS. For a monitor, the resource is running.</summary>
    public const int Ok = 0;

    /// <summary>OCF_ERR_GENERIC: the action failed.</summary>
    public const int Failed = 1;

    /// <summary>OCF_ERR_UNIMPLEMENTED: the agent does not support the action.</summary>
    public const int Unimplemented = 3;

    /// <summary>OCF_ERR_INSTALLED: something that the resource needs is missing on this host.</summary>
    public const int NotInstalled = 5;

    /// <summary>OCF_ERR_CONFIGURED: the parameters are invalid, so the resource cannot run on any host.</summary>
    public const int Misconfigured = 6;

    /// <summary>OCF_NOT_RUNNING: the resource is stopped.</summary>
    public const int NotRunning = 7;

    /// <summary>OCF_RUNNING_PROMOTED: the resource is running in the promoted role.</summary>
    public const int RunningPromoted = 8;

    /// <summary>OCF_FAILED_PROMOTED: the resource has failed in the promoted role.</summary>
    public const int FailedPromoted = 9;

    /// <summary>OCF_DEGRADED: the resource is running but has a problem.</summary>
    public const int Degraded = 190;
}
