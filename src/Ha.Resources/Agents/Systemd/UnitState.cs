using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Systemd;

/// <summary>The properties of a systemd unit, with systemd's own values.</summary>
internal sealed record UnitState
{
    /// <summary>The unit's primary name (not an alias), including its suffix.</summary>
    public required string Name { get; init; }

    /// <summary>The LoadState: stub, loaded, not-found, bad-setting, error, merged or masked.</summary>
    public required string Load { get; init; }

    /// <summary>The ActiveState: active, reloading, refreshing, inactive, failed, activating, deactivating or
    /// maintenance.</summary>
    public required string Active { get; init; }

    /// <summary>The SubState, which depends on the unit type: running, exited, start, auto-restart, stop-sigterm and so
    /// on.</summary>
    public string Sub { get; init; } = "";

    /// <summary>True if a job for the unit is queued or running.</summary>
    public bool HasJob { get; init; }

    /// <summary>The UnitFileState, which shows whether systemd starts the unit at boot: enabled, disabled, static,
    /// masked and so on.</summary>
    public string FileState { get; init; } = "";

    /// <summary>False if one of the unit's Condition checks failed at its last start attempt.</summary>
    public bool ConditionHeld { get; init; } = true;

    /// <summary>The Result of the unit's last run: success, exit-code, signal, timeout and so on. Empty if
    /// unknown.</summary>
    public string Result { get; init; } = "";

    /// <summary>The MainPID; 0 if there is none or it is unknown.</summary>
    public uint MainProcess { get; init; }

    /// <summary>The processes that remain in the cgroup of an inactive or failed unit. Read only for a stop or a
    /// monitor.</summary>
    public ValueList<uint> Leftovers { get; init; }

    /// <summary>The socket, timer and path units that activate this unit (TriggeredBy).</summary>
    public ValueList<string> Triggers { get; init; }

    /// <summary>The units that are PartOf this unit, and so stop when it stops.</summary>
    public ValueList<string> Parts { get; init; }

    /// <summary>The units that start after this unit, and so stop before it.</summary>
    public ValueList<string> Before { get; init; }

    /// <summary>The path of the unit file; empty if there is none.</summary>
    public string FragmentPath { get; init; } = "";

    /// <summary>The paths of the drop-in files that systemd has loaded for this unit.</summary>
    public ValueList<string> DropIns { get; init; }
}
