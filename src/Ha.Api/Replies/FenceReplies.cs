namespace Ha.Api.Replies;

/// <summary>How each node is made harmless. Schema ha/fencetargets/1.</summary>
internal sealed record FenceTargetsReply
{
    public string Schema { get; init; } = "ha/fencetargets/1";

    /// <summary>Every node has an attempt at least, and fencing is on.</summary>
    public required bool Covered { get; init; }

    public required bool FencingEnabled { get; init; }

    public required IReadOnlyList<FenceTargetReply> Targets { get; init; }
}

/// <summary>One node.</summary>
internal sealed record FenceTargetReply
{
    public required string Node { get; init; }

    /// <summary>In their order; the next one is begun when the one before has failed.</summary>
    public required IReadOnlyList<FenceAttemptReply> Attempts { get; init; }

    /// <summary>Until the last attempt has failed, where each device takes as long as it may.</summary>
    public required double LongestSeconds { get; init; }
}

/// <summary>Devices of which all must succeed.</summary>
internal sealed record FenceAttemptReply
{
    /// <summary>Number of its level; null where nobody wrote levels for the node.</summary>
    public int? Level { get; init; }

    public required IReadOnlyList<FenceDeviceReply> Devices { get; init; }

    /// <summary>Until it has failed for good, in the worst case.</summary>
    public required double LongestSeconds { get; init; }
}

/// <summary>A device, as it is used for one node.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Agent">Its fence agent.</param>
/// <param name="Plug">What it calls the node.</param>
/// <param name="TimeoutSeconds">How long a reboot may take, all tries together.</param>
/// <param name="Tries">How often it is tried.</param>
/// <param name="DelaySeconds">The longest wait before it begins.</param>
internal sealed record FenceDeviceReply(
    string Id, string Agent, string Plug, double TimeoutSeconds, int Tries, double DelaySeconds);

/// <summary>The levels as they are written. Schema ha/fencelevels/1.</summary>
internal sealed record FenceLevelsReply
{
    public string Schema { get; init; } = "ha/fencelevels/1";

    public required IReadOnlyList<FenceLevelReply> Levels { get; init; }

    /// <summary>Nodes that no level names: each device that knows them is tried, by its name.</summary>
    public required IReadOnlyList<string> WithoutLevels { get; init; }
}

/// <summary>One level.</summary>
/// <param name="Target">A node, a pattern, or ATTRIBUTE=VALUE.</param>
/// <param name="Index">1 comes first.</param>
/// <param name="Devices">All of them must succeed.</param>
/// <param name="Missing">Those that there are not, or that are switched off: the level is skipped.</param>
/// <param name="Nodes">Whom it is for.</param>
internal sealed record FenceLevelReply(
    string Target, int Index, IReadOnlyList<string> Devices, IReadOnlyList<string> Missing,
    IReadOnlyList<string> Nodes);

/// <summary>What was fenced. Schema ha/fencehistory/1.</summary>
internal sealed record FenceHistoryReply
{
    public string Schema { get; init; } = "ha/fencehistory/1";

    /// <summary>Oldest first.</summary>
    public required IReadOnlyList<FenceRecordReply> Records { get; init; }
}

/// <summary>One request and what became of it.</summary>
internal sealed record FenceRecordReply
{
    public required string Node { get; init; }

    /// <summary>reboot, off or on.</summary>
    public required string Action { get; init; }

    /// <summary>pending, succeeded or failed.</summary>
    public required string State { get; init; }

    /// <summary>When it was asked for, in UTC.</summary>
    public required string At { get; init; }

    /// <summary>From the request to its end, to the second; null while it is under way.</summary>
    public long? Seconds { get; init; }

    /// <summary>Who asked: the coordinator, or a person.</summary>
    public required string Origin { get; init; }

    /// <summary>The node that carried it out; empty for a person's word.</summary>
    public required string By { get; init; }

    /// <summary>The devices that did it.</summary>
    public required string Device { get; init; }

    public required string Reason { get; init; }

    public required string Error { get; init; }
}

/// <summary>What the devices answered, asked from this host. Schema ha/fencetest/1.</summary>
internal sealed record FenceTestReply
{
    public string Schema { get; init; } = "ha/fencetest/1";

    /// <summary>The host that asked.</summary>
    public required string From { get; init; }

    /// <summary>Each device answered, and each node can be reached by one attempt at least.</summary>
    public required bool Good { get; init; }

    public required IReadOnlyList<FenceProbeReply> Probes { get; init; }

    /// <summary>What a person should look at.</summary>
    public required IReadOnlyList<string> Findings { get; init; }
}

/// <summary>One question to a device. Nothing is switched.</summary>
internal sealed record FenceProbeReply
{
    public required string Device { get; init; }

    public required string Agent { get; init; }

    /// <summary>The node that was asked about; empty for the device itself.</summary>
    public required string Node { get; init; }

    public string Plug { get; init; } = "";

    /// <summary>ok, on, off or failed; unasked where its agent has no such question.</summary>
    public required string State { get; init; }

    public required double Ms { get; init; }

    public required string Text { get; init; }
}
