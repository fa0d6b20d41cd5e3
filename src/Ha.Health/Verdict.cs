namespace Ha.Health;

/// <summary>Derives the cluster's state from the severities of its conditions.</summary>
internal static class Verdict
{
    /// <summary>The severities in JSON, alerts and metrics.</summary>
    public const string Info = "info", Warning = "warning", Critical = "critical";

    /// <summary>Returns HEALTHY, DEGRADED, UNKNOWN or DOWN.</summary>
    public static string Of(IEnumerable<Severity> severities) => severities.DefaultIfEmpty().Max() switch
    {
        Severity.Critical => "DOWN",
        Severity.Unknown => "UNKNOWN",
        Severity.Warning => "DEGRADED",
        _ => "HEALTHY",
    };

    public static string NameOf(Severity severity) => severity switch
    {
        Severity.Info => Info,
        Severity.Warning => Warning,
        _ => Critical,
    };
}
