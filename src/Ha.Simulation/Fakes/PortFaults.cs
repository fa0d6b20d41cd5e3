using Ha.InformationBase.Model;

namespace Ha.Simulation.Fakes;

/// <summary>How the resource agents on one host misbehave. Probabilities apply to each call.</summary>
public sealed record AgentFaults
{
    /// <summary>No faults.</summary>
    public static AgentFaults None { get; } = new();

    /// <summary>The percentage of starts and promotes that fail. Half of those take effect anyway.</summary>
    public int StartFailPercent { get; init; }

    /// <summary>The percentage of stops that fail and leave the resource running.</summary>
    public int StopFailPercent { get; init; }

    /// <summary>The time that every stop takes in addition.</summary>
    public TimeSpan StopDelay { get; init; }

    /// <summary>The percentage of calls that time out. Half of the starts and promotes that time out take effect
    /// anyway.</summary>
    public int HangPercent { get; init; }

    /// <summary>How many recurring monitors per thousand report a running resource as failed.</summary>
    public int MonitorFailPerMille { get; init; }

    /// <summary>The percentage of stops that report success but leave the resource running.</summary>
    public int FalseStopPercent { get; init; }

    /// <summary>The percentage of starts that report success but start nothing.</summary>
    public int FalseStartPercent { get; init; }

    /// <summary>The ID of a resource whose monitors always fail while it runs; empty for none.</summary>
    public string FailingResource { get; init; } = "";

    /// <summary>The resources whose agents cannot be run at all, as if the file were not executable.</summary>
    public ValueList<string> Unrunnable { get; init; }

    /// <summary>Operations that always time out and have no effect, each written as action and resource, such as "stop
    /// vip".</summary>
    public ValueList<string> Hanging { get; init; }

    /// <summary>The maximum duration of a call that does not hang.</summary>
    public TimeSpan MaxDuration { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The maximum duration of a recurring monitor, if greater than <see cref="MaxDuration"/>.</summary>
    public TimeSpan MaxMonitorDuration { get; init; }
}

/// <summary>How fence agents and fence devices misbehave.</summary>
public sealed record FencingFaults
{
    /// <summary>No faults.</summary>
    public static FencingFaults None { get; } = new();

    /// <summary>The percentage of calls in which the fence agent reports failure. A third of those cut the power
    /// anyway.</summary>
    public int FailPercent { get; init; }

    /// <summary>True if the device is unreachable: the power is not cut, and the agent reports failure after
    /// <see cref="Delay"/>.</summary>
    public bool IsDead { get; init; }

    /// <summary>The extra time before the device acts.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The maximum time between the power cut and the agent's report.</summary>
    public TimeSpan LateReport { get; init; }

    /// <summary>True if a canceled agent goes on and reports its result, as one that was about to exit does.</summary>
    public bool OutlastsCancellation { get; init; }

    /// <summary>A host that the device reports as off even while it runs; empty for none.</summary>
    public string ReportsOff { get; init; } = "";

    /// <summary>True if the device controls another machine than its target, and that machine is off. It then reports
    /// "off" and success, and switches no host.</summary>
    public bool ControlsOtherMachine { get; init; }

    /// <summary>The host that the device switches instead of its target; empty for none.</summary>
    public string Controls { get; init; } = "";

    /// <summary>True if the device reports the right status, and success for a switch that it does not make.</summary>
    public bool OnlyPretends { get; init; }

    /// <summary>The extra time before the device answers a status query.</summary>
    public TimeSpan StatusDelay { get; init; }

    /// <summary>True if the device completes a request even after the requesting daemon has died or canceled
    /// it.</summary>
    public bool IgnoresCancellation { get; init; }
}
