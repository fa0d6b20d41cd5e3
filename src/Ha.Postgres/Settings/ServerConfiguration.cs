using System.Globalization;
using System.Text;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;

namespace Ha.Postgres.Settings;

/// <summary>Pure functions that build and parse PostgreSQL's configuration files, connection strings and command
/// line.</summary>
public static class ServerConfiguration
{
    private const string SavedParameters = "ha.connection";

    // The connection parameters that the agent always sets itself.
    private static readonly string[] s_ownParameters = ["host", "hostaddr", "port", "user", "application_name"];

    // The default connection parameters, which the administrator may override. dbname is included because the server
    // requires it for slot synchronization.
    private static readonly ValueMap<string> s_defaultParameters = ValueMap<string>.Of(
    [
        new("dbname", "postgres"), new("connect_timeout", "2"), new("keepalives_idle", "1"), new("keepalives_interval", "1"),
        new("keepalives_count", "3"), new("tcp_user_timeout", "3000"),
    ]);

    // A standby reconnects by itself. A copy or a rewind would have to start again, and is tried only a few times.
    private static readonly ValueMap<string> s_copyParameters = ValueMap<string>.Of(
        [new("connect_timeout", "15"), new("keepalives_interval", "5"), new("tcp_user_timeout", "15000")]);

    /// <summary>Returns the contents of <c>postgresql.auto.conf</c>, which the server reads last, with the given
    /// settings replaced.</summary>
    /// <param name="before">The current contents of the file.</param>
    /// <param name="values">Names and values. A null value removes the setting.</param>
    public static string WithSettings(string before, IReadOnlyList<(string Name, string? Value)> values)
    {
        var text = new StringBuilder();
        foreach (var line in before.Split('\n'))
        {
            var name = line.Split('=')[0].Trim();
            if (line.Length > 0 && !values.Any(value => value.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
            {
                text.Append(line).Append('\n');
            }
        }

        foreach (var (name, value) in values.Where(value => value.Value is not null))
        {
            text.Append(name).Append(" = ").Append(Quoted(value!)).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>True if <see cref="WithSettings"/> would change only the order of the lines.</summary>
    public static bool HasSettings(string file, IReadOnlyList<(string Name, string? Value)> values) =>
        WithSettings(file, values).Split('\n').ToHashSet(StringComparer.Ordinal).SetEquals(file.Split('\n'));

    /// <summary>Returns the settings that point a standby at a server, or disconnect it. Connection parameters that the
    /// administrator added, such as sslmode, are preserved; <c>ha.connection</c> stores them while
    /// <c>primary_conninfo</c> is empty.</summary>
    /// <param name="before">The current contents of <c>postgresql.auto.conf</c>.</param>
    /// <param name="self">The standby's node name.</param>
    /// <param name="address">The server to replicate from; null for none.</param>
    public static IReadOnlyList<(string Name, string? Value)> StandbySettings(
        string before, PostgresSettings settings, string self, string? address)
    {
        var file = settings.ReplicationPassword is null ? null : PostgresDataDirectory.PasswordFileOf(settings);
        var added = file is null ? AddedParameters(before) : AddedParameters(before).Remove("password");
        return
        [
            ("primary_conninfo", address is null ? "" : ConnectionInfo(settings, self, address, added, file)),
            (SavedParameters, added.IsEmpty ? null : ConnInfo.Text(added)),
        ];
    }

    /// <summary>Returns the settings that carry the administrator's connection parameters over to a new
    /// <c>postgresql.auto.conf</c>, which a rewind or a copy takes from another server.</summary>
    public static IReadOnlyList<(string Name, string? Value)> KeptParameters(string before) =>
        AddedParameters(before) is { IsEmpty: false } added
            ? [("primary_conninfo", ""), (SavedParameters, ConnInfo.Text(added))] : [];

    /// <summary>Returns the connection string for pg_basebackup and pg_rewind.</summary>
    /// <param name="current">The contents of <c>postgresql.auto.conf</c>.</param>
    /// <param name="name">The <c>application_name</c> to use.</param>
    /// <param name="address">The host to copy from.</param>
    public static string CopyConnection(string current, PostgresSettings settings, string name, string address)
    {
        var added = AddedParameters(current);
        var all = ValueMap<string>.Of(added.Concat(s_copyParameters.Where(word => !added.ContainsKey(word.Key))));
        return ConnectionInfo(settings, name, address, all, passwordFile: null);
    }

    /// <summary>Returns a connection string. It omits the password, because command lines are world-readable and
    /// settings appear in the server log.</summary>
    /// <param name="self">The <c>application_name</c> to use.</param>
    /// <param name="address">The host to connect to.</param>
    /// <param name="added">The parameters that the administrator added.</param>
    /// <param name="passwordFile">The libpq password file; null if the password is passed another way or is not
    /// needed.</param>
    private static string ConnectionInfo(
        PostgresSettings settings, string self, string address, ValueMap<string> added, string? passwordFile)
    {
        var own = ValueMap<string>.Of(
        [
            new("host", address), new("port", settings.Port.ToString(CultureInfo.InvariantCulture)),
            new("user", settings.ReplicationUser), new("application_name", self),
        ]);
        if (passwordFile is not null)
        {
            own = own.SetItem("passfile", passwordFile);
        }

        return ConnInfo.Text(own
            .Concat(added.Where(word => !own.ContainsKey(word.Key)))
            .Concat(s_defaultParameters.Where(word => !own.ContainsKey(word.Key) && !added.ContainsKey(word.Key))));
    }

    /// <summary>Returns the parameters that the administrator added to <c>primary_conninfo</c>.</summary>
    public static ValueMap<string> AddedParameters(string file)
    {
        var words = ConnInfo.Parse(ValueOf(file, "primary_conninfo"));
        if (words.IsEmpty)
        {
            words = ConnInfo.Parse(ValueOf(file, SavedParameters));
        }

        return ValueMap<string>.Of(words.Where(word => !s_ownParameters.Contains(word.Key)
            && !(s_defaultParameters.TryGetValue(word.Key, out var usual) && usual == word.Value)
            && !word.Value.EndsWith(PostgresDataDirectory.PasswordFile, StringComparison.Ordinal)));
    }

    /// <summary>Returns a libpq password file line with the replication password for any host, or empty if there is no
    /// password.</summary>
    public static string PasswordLine(PostgresSettings settings) => settings.ReplicationPassword is not { } password ? ""
        : $"*:*:*:{Escaped(settings.ReplicationUser)}:{Escaped(password)}\n";

    private static string Escaped(string value) =>
        value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(":", "\\:", StringComparison.Ordinal);

    /// <summary>Returns the name of a standby's replication slot, using only lowercase letters, digits and
    /// underscores.</summary>
    public static string SlotOf(string node) => SlotPrefix + string.Concat(node.ToLowerInvariant().Select(letter =>
        letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') ? letter : '_'));

    /// <summary>The name prefix of the replication slots that the agent manages.</summary>
    public const string SlotPrefix = "ha_";

    /// <summary>An SQL condition that selects the agent's slots in <c>pg_replication_slots</c>. It avoids LIKE, where
    /// the underscore is a wildcard that could match other applications' slots.</summary>
    public const string OwnSlots = $"starts_with(slot_name, '{SlotPrefix}') and slot_type = 'physical'";

    /// <summary>Returns the server's command-line arguments, including the settings that allow a standby to be promoted
    /// immediately and a former primary to be rewound.</summary>
    /// <remarks>With the default <c>wal_retrieve_retry_interval</c> of 5 s, a standby that has just lost its primary
    /// can sleep that long before it reacts to a promotion request.</remarks>
    /// <param name="commit">The <c>synchronous_commit</c> value; null to use the server's configuration.</param>
    /// <param name="timeline">The timeline to recover along; null for the latest.</param>
    public static IReadOnlyList<string> StartArguments(
        PostgresSettings settings, string node, string? commit, int? timeline)
    {
        var arguments = new List<string>
        {
            "-D", settings.Data, "-p", settings.Port.ToString(CultureInfo.InvariantCulture),
            "-c", $"unix_socket_directories={settings.SocketDirectory}", "-c", "hot_standby=on",
            "-c", "wal_retrieve_retry_interval=200ms", "-c", $"cluster_name={node}",
            "-c", $"recovery_target_timeline={timeline?.ToString(CultureInfo.InvariantCulture) ?? "latest"}",
        };
        if (commit is not null)
        {
            arguments.AddRange(["-c", $"synchronous_commit={commit}"]);
        }

        if (settings.ConfigFile is { } file)
        {
            arguments.AddRange(["-c", $"config_file={file}"]);
        }

        return arguments;
    }

    /// <summary>Parses lines of the form NAME = 'value', ignoring all other lines.</summary>
    public static Dictionary<string, string> Environment(string file)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in file.Split('\n').Select(line => line.Trim()).Where(line => !line.StartsWith('#')))
        {
            var name = line.Split('=')[0].Trim();
            if (name.Length > 0 && name.Length < line.Length && !char.IsAsciiDigit(name[0])
                && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_'))
            {
                values[name] = ValueOf(line, name);
            }
        }

        return values;
    }

    // In a configuration file, quotes and backslashes are escaped by doubling them.
    private static string Quoted(string value) =>
        $"'{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Returns a setting's value in a configuration file, or empty. If it appears more than once, the last
    /// line wins, as it does in the server.</summary>
    internal static string ValueOf(string file, string name)
    {
        var line = file.Split('\n').LastOrDefault(line =>
            line.Split('=')[0].Trim().Equals(name, StringComparison.OrdinalIgnoreCase)) ?? "";
        var value = line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim();
        return value is ['\'', .., '\''] and { Length: > 1 }
            ? value[1..^1].Replace("''", "'", StringComparison.Ordinal).Replace("\\\\", "\\", StringComparison.Ordinal) : value;
    }
}
