namespace Ha.Api;

/// <summary>The exit codes of <c>ha</c>. They match Pacemaker's where an equivalent exists, so that scripts are easy to
/// port.</summary>
internal static class ExitCode
{
    /// <summary>Success; also "healthy" and "no differences".</summary>
    public const int Ok = 0;

    /// <summary>A failure without a more specific code.</summary>
    public const int Failed = 1;

    /// <summary><c>status --check</c>: the cluster state is unknown.</summary>
    public const int Unknown = 3;

    /// <summary><c>diff</c> or <c>apply --dry-run --exit-code</c>: there are changes.</summary>
    public const int Differs = 10;

    /// <summary><c>status --exit-code</c>: the cluster works, but the next failure would cause an outage.</summary>
    public const int Degraded = 20;

    /// <summary><c>status --exit-code</c>: a resource that should be running is not.</summary>
    public const int Down = 21;

    /// <summary>The command line is invalid.</summary>
    public const int Usage = 64;

    /// <summary>The input data is invalid.</summary>
    public const int BadData = 65;

    /// <summary>The daemon cannot be reached.</summary>
    public const int Unreachable = 69;

    /// <summary>An agent tool such as crm_attribute lacks required input.</summary>
    public const int Incomplete = 70;

    /// <summary>Permission denied.</summary>
    public const int NotPermitted = 77;

    /// <summary>The configuration is invalid.</summary>
    public const int BadConfiguration = 78;

    /// <summary>The daemon closed the connection before completing its response.</summary>
    public const int ConnectionLost = 102;

    /// <summary>The configuration revision differs from the expected one (--expect-rev), because another change was
    /// applied first.</summary>
    public const int RevisionMoved = 103;

    /// <summary>The named object does not exist.</summary>
    public const int NoSuchObject = 105;

    /// <summary>The node has no quorum.</summary>
    public const int NoQuorum = 106;

    /// <summary>The request is unsafe, or requires a flag or confirmation.</summary>
    public const int Refused = 107;

    /// <summary>The object already exists.</summary>
    public const int Exists = 108;

    /// <summary>The change is valid, but the scheduler cannot carry it out, for example a move to a node from which the
    /// resource is banned.</summary>
    public const int CannotBeReached = 113;

    /// <summary><c>--wait</c>: the change was committed and the cluster is idle, but a resource did not reach the
    /// requested state.</summary>
    public const int NotAchieved = 22;

    /// <summary>The node has quorum, but there is no coordinator yet.</summary>
    public const int NoCoordinator = 114;

    /// <summary>The wait timed out; the operation is still in progress.</summary>
    public const int TimedOut = 124;
}
