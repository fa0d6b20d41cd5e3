using Ha.InformationBase.Model;

namespace Ha.Simulation.Rehearsal;

/// <summary>The downtime of one resource in one failure simulation.</summary>
/// <param name="Resource">The resource's name.</param>
/// <param name="Down">The total downtime.</param>
/// <param name="IsRecovered">True if the resource is running at the end.</param>
/// <param name="Why">Why the resource is still down; empty if it recovered.</param>
public sealed record ResourceOutage(string Resource, TimeSpan Down, bool IsRecovered, string Why);

/// <summary>The result of one failure simulation.</summary>
/// <param name="Schedule">The simulated fault.</param>
/// <param name="Length">The virtual duration of the run.</param>
/// <param name="Outages">One entry for each resource that was running before the fault.</param>
/// <param name="NeverRan">The resources that were not running even before the fault.</param>
/// <param name="Fenced">The number of off and reboot requests sent to working fence devices.</param>
/// <param name="Problem">A safety violation, such as a resource that ran twice; empty if there was none.</param>
public sealed record RehearsalOutcome(
    RehearsalSchedule Schedule, TimeSpan Length, ValueList<ResourceOutage> Outages, ValueList<string> NeverRan,
    int Fenced, string Problem)
{
    /// <summary>The longest downtime of any resource.</summary>
    public TimeSpan Worst => Outages.IsEmpty ? TimeSpan.Zero : Outages.Max(outage => outage.Down);

    /// <summary>True if every resource that ran before the fault is running at the end.</summary>
    public bool IsRecovered => Outages.All(outage => outage.IsRecovered);

    /// <summary>The distinct reasons why resources did not recover.</summary>
    public ValueList<string> Why => Outages.Where(outage => !outage.IsRecovered).Select(outage => outage.Why)
        .Distinct(StringComparer.Ordinal).ToValueList();
}

/// <summary>A period in which a node or resource stayed in one state, for timeline charts.</summary>
/// <param name="Lane">The name of the node or resource.</param>
/// <param name="What">The state. For a resource, this is the space-separated names of the nodes that ran it. For a
/// node, it is "on". It is empty if the resource or node was down.</param>
/// <param name="From">The start of the period.</param>
/// <param name="Until">The end of the period.</param>
public sealed record RehearsalSpan(string Lane, string What, TimeSpan From, TimeSpan Until);
