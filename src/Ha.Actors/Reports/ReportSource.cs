using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Reports;

/// <summary>Something that <see cref="ReportActor"/> keeps up to date in the CIB.</summary>
/// <param name="Name">The node attribute or the cluster option.</param>
public closed record ReportSource(string Name)
{
    /// <summary>The pause between two evaluations that no commit causes; null for none.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>Returns the journal's line for a new value of the attribute, or for its removal.</summary>
    public Func<string?, string>? Describe { get; init; }

    /// <summary>A transient attribute whose value is at hand. It is evaluated after each commit, and null removes
    /// it.</summary>
    public sealed record Known(string Name, Func<ReplicaView, string?> ValueOf) : ReportSource(Name);

    /// <summary>A transient attribute whose value must be observed outside the actor, once in each interval. An
    /// observation that throws leaves it unchanged.</summary>
    public sealed record Observed(string Name, Func<ReplicaView, Task<string?>> Observe) : ReportSource(Name)
    {
        /// <summary>Returns false while there is nothing to observe, so that no timer runs.</summary>
        public Func<ReplicaView, bool> IsNeeded { get; init; } = static _ => true;

        /// <summary>Returns the pause that follows an observed value, or null for the usual interval.</summary>
        public Func<string?, TimeSpan?> PauseAfter { get; init; } = static _ => null;
    }

    /// <summary>A cluster option that the coordinator derives. The function returns the change that is due.</summary>
    public sealed record OfCoordinator(string Name, Func<ReplicaView, CibChange?> ChangeOf) : ReportSource(Name);
}

/// <summary>Notifies <see cref="ReportActor"/> that a <see cref="ReportSource.Known"/> value may have
/// changed.</summary>
public sealed record ReportsChanged;
