namespace Ha.Resources.Agents;

/// <summary>Exit codes of agents. Source: OCF resource agent API 1.1.</summary>
internal static class OcfExit
{
    /// <summary>Done; of a monitor: it runs.</summary>
    public const int Ok = 0;

    /// <summary>It did not work.</summary>
    public const int Failed = 1;

    /// <summary>There is no such action.</summary>
    public const int Unimplemented = 3;

    /// <summary>This host lacks what it needs.</summary>
    public const int NotInstalled = 5;

    /// <summary>Its parameters are wrong, on every host.</summary>
    public const int Misconfigured = 6;

    /// <summary>It is stopped.</summary>
    public const int NotRunning = 7;

    /// <summary>It runs, promoted.</summary>
    public const int RunningPromoted = 8;

    /// <summary>It is promoted, and has failed.</summary>
    public const int FailedPromoted = 9;

    /// <summary>It runs, and is not quite well.</summary>
    public const int Degraded = 190;
}
