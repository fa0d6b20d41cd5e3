namespace Ha.Api.Replies;

/// <summary>The report of a failure simulation. Schema ha/rehearse/1. Durations are in seconds.</summary>
internal sealed record RehearsalReply
{
    public string Schema { get; init; } = "ha/rehearse/1";

    /// <summary>The configuration file; empty if the cluster was generated from a seed.</summary>
    public required string File { get; init; }

    public required IReadOnlyList<string> Nodes { get; init; }

    public required IReadOnlyList<string> Resources { get; init; }

    public required int Runs { get; init; }

    public required double SimulatedHours { get; init; }

    /// <summary>The time in seconds that the simulated cluster needs to detect a node failure.</summary>
    public required double DetectionTime { get; init; }

    public required IReadOnlyList<OutageReply> ByFault { get; init; }

    public required IReadOnlyList<OutageReply> ByResource { get; init; }

    public required IReadOnlyList<SecondFailureReply> SecondFailures { get; init; }

    /// <summary>Resources that did not run even before any fault was injected.</summary>
    public required IReadOnlyList<string> NeverRan { get; init; }

    public required IReadOnlyList<AdviceReply> Advice { get; init; }

    /// <summary>Bugs in ha itself that the simulation exposed, each with the seed that reproduces it. Normally
    /// empty.</summary>
    public required IReadOnlyList<string> Problems { get; init; }
}

/// <summary>Outage statistics for one kind of fault or one resource.</summary>
internal sealed record OutageReply(
    string Name, int Runs, double Median, double Worst, int WorstSeed, int NotRecovered, int NotRecoveredSeed,
    IReadOnlyList<string> Why);

/// <summary>The effect of a second node failing after the first.</summary>
internal sealed record SecondFailureReply(
    string First, string Second, double Worst, IReadOnlyList<string> Down, string Why, int Seed);

/// <summary>A weakness in the configuration, with a suggested remedy.</summary>
internal sealed record AdviceReply(string Code, string Subject, string Text, string Remedy);

/// <summary>The detailed account of one simulation run. Schema ha/rehearsal/1.</summary>
internal sealed record RehearsalRunReply
{
    public string Schema { get; init; } = "ha/rehearsal/1";

    public required int Seed { get; init; }

    /// <summary>The injected fault.</summary>
    public required string Fault { get; init; }

    /// <summary>What went wrong; empty if everything recovered.</summary>
    public required string Problem { get; init; }

    /// <summary>A timeline of the run, with one line for each event and one column for each node.</summary>
    public required string Story { get; init; }
}
