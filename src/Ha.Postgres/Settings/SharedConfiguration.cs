using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Postgres.Settings;

/// <summary>Parses the resource parameters <c>settings</c> and <c>hba</c>, and merges them into the server's files.
/// Pure functions.</summary>
public static class SharedConfiguration
{
    private const string Listed = "ha.settings";
    private const string Begin = "# BEGIN rules from cluster.conf. Changes here are overwritten.\n";
    private const string End = "# END rules from cluster.conf\n";

    /// <summary>The settings that the agent sets itself, or that differ between nodes by nature.</summary>
    public static IReadOnlyList<string> Reserved { get; } =
    [
        "primary_conninfo", "primary_slot_name", "synchronous_standby_names", "synchronized_standby_slots",
        "sync_replication_slots", "wal_log_hints", "hot_standby", "wal_retrieve_retry_interval", "cluster_name", "port",
        "unix_socket_directories", "data_directory", "config_file", "hba_file", "ident_file", "external_pid_file",
        "recovery_min_apply_delay", "wal_recycle", "include", "include_dir", "include_if_exists",
    ];

    /// <summary>Parses lines of the form NAME = VALUE, as in postgresql.conf.</summary>
    public static (ValueMap<string> Values, string Error) Parse(string text)
    {
        var values = ValueMap<string>.Empty;
        foreach (var line in Lines(text).Where(line => line[0] != '#'))
        {
            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is not [[_, ..] name, var rest]
                || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '.')
                || ValueOf(rest) is not { } value)
            {
                return (values, $"parameter settings has the line '{SafeText.Of(EmbeddedSecrets.Hidden(line))}'; expected NAME = VALUE on each line, with single quotes around a value that has spaces");
            }

            name = name.ToLowerInvariant();
            if (Reserved.Contains(name) || name.StartsWith("ha.", StringComparison.Ordinal)
                || name.StartsWith("recovery_target", StringComparison.Ordinal))
            {
                return (values, $"parameter settings has {name}, which the cluster or each host must choose; remove that line");
            }

            if (PreventsReplication(name, value))
            {
                return (values, $"parameter settings has {name} = {value}, which prevents replication; remove that line");
            }

            values = values.SetItem(name, value);
        }

        return (values, "");
    }

    /// <summary>Returns the changes of postgresql.auto.conf, which also remove earlier shared settings.</summary>
    public static List<(string Name, string? Value)> Changes(string file, ValueMap<string> values) =>
    [
        .. ServerConfiguration.ValueOf(file, Listed).Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Union(values.Keys).Select(name => (name, values.GetValueOrDefault(name))),
        (Listed, values.IsEmpty ? null : string.Join(' ', values.Keys)),
    ];

    /// <summary>Returns the shared settings that postgresql.auto.conf has.</summary>
    public static ValueMap<string> In(string file) => ValueMap<string>.Of(
        ServerConfiguration.ValueOf(file, Listed).Split(' ', StringSplitOptions.RemoveEmptyEntries).Distinct()
            .Select(name => new KeyValuePair<string, string>(name, ServerConfiguration.ValueOf(file, name))));

    /// <summary>Returns the contents of a postgresql.auto.conf that has only the shared settings.</summary>
    public static string TextOf(ValueMap<string> values) => ServerConfiguration.WithSettings("", Changes("", values));

    /// <summary>Returns pg_hba.conf with the shared rules at its end, or where they were before.</summary>
    public static string WithRules(string file, string rules)
    {
        var block = Lines(rules) is [_, ..] lines ? $"{Begin}{string.Join('\n', lines)}\n{End}" : "";
        var (from, to) =
            (file.LastIndexOf(Begin, StringComparison.Ordinal), file.LastIndexOf(End, StringComparison.Ordinal));
        if (from >= 0 && to > from)
        {
            return file[..from] + block + file[(to + End.Length)..];
        }

        return block.Length == 0 || file.EndsWith('\n') ? file + block : $"{file}\n{block}";
    }

    // PostgreSQL reads words in any case, and numbers also with a sign, in octal or in hexadecimal.
    private static bool PreventsReplication(string name, string value) => name == "wal_level"
        ? value.Equals("minimal", StringComparison.OrdinalIgnoreCase)
        : name is "max_wal_senders" or "max_replication_slots" && value.Contains('0') && value.All("+-0.xX ".Contains);

    private static string[] Lines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string? ValueOf(string text)
    {
        if (!text.StartsWith('\''))
        {
            return text.Split('#')[0].Trim() is [_, ..] bare && !bare.Any(letter => letter is ' ' or '"') ? bare : null;
        }

        var value = new System.Text.StringBuilder();
        for (var at = 1; at < text.Length; at++)
        {
            var isEscape = text.AsSpan(at) is ['\'', '\'', ..] or ['\\', '\'' or '\\', ..];
            if (text[at] == '\'' && !isEscape)
            {
                return text[(at + 1)..].Trim() is "" or ['#', ..] ? value.ToString() : null;
            }

            value.Append(text[isEscape ? ++at : at]);
        }

        return null;
    }
}
