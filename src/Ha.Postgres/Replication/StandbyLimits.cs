using System.Globalization;

namespace Ha.Postgres.Replication;

/// <summary>The settings that must not be lower on a standby than they were on its primary, or the standby does not
/// start. Source: PostgreSQL manual, "Hot Standby", "Administrator's Overview".</summary>
/// <remarks>The agent starts every server as a standby. It therefore keeps the primary's value from the control file
/// where the configuration has a lower one.</remarks>
internal static class StandbyLimits
{
    // Each setting, and its name in the output of pg_controldata.
    private static readonly (string Name, string Label)[] s_limits =
    [
        ("max_connections", "max_connections"), ("max_worker_processes", "max_worker_processes"),
        ("max_wal_senders", "max_wal_senders"), ("max_prepared_transactions", "max_prepared_xacts"),
        ("max_locks_per_transaction", "max_locks_per_xact"),
    ];

    /// <summary>The names of the settings.</summary>
    public static IEnumerable<string> Names => s_limits.Select(limit => limit.Name);

    /// <summary>Returns the server arguments that raise the settings that are too low.</summary>
    /// <param name="controlData">The output of pg_controldata in the C locale.</param>
    /// <param name="configured">The configured values, in the order of <see cref="Names"/>.</param>
    public static IEnumerable<string> Arguments(string controlData, IReadOnlyList<string> configured) =>
        from pair in s_limits.Zip(configured)
        from line in controlData.Split('\n')
        where line.StartsWith($"{pair.First.Label} setting:", StringComparison.Ordinal)
        let required = Number(line.Split(':')[1])
        where required > Number(pair.Second)
        from word in (string[])["-c", FormattableString.Invariant($"{pair.First.Name}={required}")]
        select word;

    private static int? Number(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
