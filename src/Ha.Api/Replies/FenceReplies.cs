namespace Ha.Api.Replies;

/// <summary>How each node would be fenced. Schema ha/fencetargets/1.</summary>
internal sealed record FenceTargetsReply
{
    public string Schema { get; init; } = "ha/fencetargets/1";

    /// <summary>True if fencing is enabled and every node has at least one fencing method.</summary>
    public required bool Covered { get; init; }

    public required bool FencingEnabled { get; init; }

    public required IReadOnlyList<FenceTargetReply> Targets { get; init; }
}

/// <summary>The fencing methods of one node.</summary>
internal sealed record FenceTargetReply
{
    public required string Node { get; init; }

    /// <summary>The fencing attempts, in order. Each starts only if the previous one failed.</summary>
    public required IReadOnlyList<FenceAttemptReply> Attempts { get; init; }

    /// <summary>The worst-case time until the last attempt has failed, if every device runs into its timeout.</summary>
    public required double LongestSeconds { get; init; }
}

/// <summary>One fencing attempt: a set of devices that must all succeed.</summary>
internal sealed record FenceAttemptReply
{
    /// <summary>The fencing level, or null if no levels are configured for the node.</summary>
    public int? Level { get; init; }

    public required IReadOnlyList<FenceDeviceReply> Devices { get; init; }

    /// <summary>The worst-case time until this attempt has failed, including retries.</summary>
    public required double LongestSeconds { get; init; }
}

/// <summary>A fence device's settings for one target node.</summary>
/// <param name="Id">The device ID.</param>
/// <param name="Agent">The fence agent.</param>
/// <param name="Plug">The name by which the device identifies the node, such as a PDU port.</param>
/// <param name="TimeoutSeconds">The timeout of the fencing action, covering all tries.</param>
/// <param name="Tries">The maximum number of tries.</param>
/// <param name="DelaySeconds">The maximum delay before fencing starts.</param>
internal sealed record FenceDeviceReply(
    string Id, string Agent, string Plug, double TimeoutSeconds, int Tries, double DelaySeconds);

/// <summary>The configured fencing levels. Schema ha/fencelevels/1.</summary>
internal sealed record FenceLevelsReply
{
    public string Schema { get; init; } = "ha/fencelevels/1";

    public required IReadOnlyList<FenceLevelReply> Levels { get; init; }

    /// <summary>The nodes without fencing levels. For these, every device that can fence the node is tried, in order of
    /// name.</summary>
    public required IReadOnlyList<string> WithoutLevels { get; init; }
}

/// <summary>One fencing level.</summary>
/// <param name="Target">A node name, a pattern, or ATTRIBUTE=VALUE.</param>
/// <param name="Index">The level number; 1 is tried first.</param>
/// <param name="Devices">The devices, which must all succeed.</param>
/// <param name="Missing">Devices that do not exist or are disabled. If there are any, the level is skipped.</param>
/// <param name="Nodes">The nodes that the target matches.</param>
internal sealed record FenceLevelReply(
    string Target, int Index, IReadOnlyList<string> Devices, IReadOnlyList<string> Missing,
    IReadOnlyList<string> Nodes);

/// <summary>The fencing history. Schema ha/fencehistory/1.</summary>
internal sealed record FenceHistoryReply
{
    public string Schema { get; init; } = "ha/fencehistory/1";

    /// <summary>The fencing requests, oldest first.</summary>
    public required IReadOnlyList<FenceRecordReply> Records { get; init; }
}

/// <summary>One fencing request and its outcome.</summary>
internal sealed record FenceRecordReply
{
    public required string Node { get; init; }

    /// <summary>The fencing action: reboot, off or on.</summary>
    public required string Action { get; init; }

    /// <summary>The request's state: pending, succeeded or failed.</summary>
    public required string State { get; init; }

    /// <summary>The time of the request, in UTC.</summary>
    public required string At { get; init; }

    /// <summary>The duration from request to completion, or null while pending.</summary>
    public long? Seconds { get; init; }

    /// <summary>The requester: the coordinator or a user.</summary>
    public required string Origin { get; init; }

    /// <summary>The node that executed the fencing; empty for a manual confirmation.</summary>
    public required string By { get; init; }

    /// <summary>The fence devices that were used.</summary>
    public required string Device { get; init; }

    public required string Reason { get; init; }

    public required string Error { get; init; }
}

/// <summary>The result of testing the fence devices from this host. Schema ha/fencetest/1.</summary>
internal sealed record FenceTestReply
{
    public string Schema { get; init; } = "ha/fencetest/1";

    /// <summary>The host that ran the test.</summary>
    public required string From { get; init; }

    /// <summary>True if every device responded and every node has at least one working fencing method.</summary>
    public required bool Good { get; init; }

    public required IReadOnlyList<FenceProbeReply> Probes { get; init; }

    /// <summary>Problems that need the administrator's attention.</summary>
    public required IReadOnlyList<string> Findings { get; init; }
}

/// <summary>The result of one status query to a fence device. The query does not change any power state.</summary>
internal sealed record FenceProbeReply
{
    public required string Device { get; init; }

    public required string Agent { get; init; }

    /// <summary>The node whose power state was queried; empty for a check of the device itself.</summary>
    public required string Node { get; init; }

    public string Plug { get; init; } = "";

    /// <summary>The result: <c>ok</c> (the device responds), <c>on</c> or <c>off</c> (the node's power state),
    /// <c>failed</c> or <c>unasked</c>. The last means that the device is a watchdog or that its agent does not support
    /// status queries.</summary>
    public required string State { get; init; }

    public required double Ms { get; init; }

    public required string Text { get; init; }
}
