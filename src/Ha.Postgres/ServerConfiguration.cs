using System.Globalization;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Postgres;

/// <summary>Texts of a server's configuration: pure.</summary>
public static class ServerConfiguration
{
    private const string KeptWords = "ha.connection";

    // The cluster's own words of a connection.
    private static readonly string[] s_ownWords = ["host", "hostaddr", "port", "user", "application_name"];

    // What a connection has where nobody says otherwise. The server itself asks for a database where it copies slots.
    private static readonly ValueMap<string> s_usualWords = ValueMap<string>.Of(
    [
        new("dbname", "postgres"), new("connect_timeout", "2"), new("keepalives_idle", "1"), new("keepalives_interval", "1"),
        new("keepalives_count", "3"), new("tcp_user_timeout", "3000"),
    ]);

    /// <summary>Settings that are the cluster's, in postgresql.auto.conf, which the server reads last.</summary>
    /// <param name="before">The file as it is.</param>
    /// <param name="values">Name and value; null takes the setting out.</param>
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

    /// <summary>Settings with which a standby follows a server, or nobody. What a person added to its connection, such
    /// as sslmode, stays; while there is no connection, <c>ha.connection</c> keeps it.</summary>
    /// <param name="before">The file as it is.</param>
    /// <param name="settings">User and port.</param>
    /// <param name="self">The standby's node.</param>
    /// <param name="address">Whom it follows; null for nobody.</param>
    public static IReadOnlyList<(string Name, string? Value)> Following(
        string before, PostgresSettings settings, string self, string? address)
    {
        var file = settings.ReplicationPassword is null ? null : DataFolder.PasswordFileOf(settings);
        var added = file is null ? AddedWords(before) : AddedWords(before).Remove("password");
        return
        [
            ("primary_conninfo", address is null ? "" : ConnectionInfo(settings, self, address, added, file)),
            (KeptWords, added.IsEmpty ? null : ConnectionWords.Text(added)),
        ];
    }

    /// <summary>How a standby, pg_basebackup and pg_rewind connect. The password is not in it: everybody can read a
    /// command line, and whoever may read the server's log reads its settings there.</summary>
    /// <param name="settings">User and port.</param>
    /// <param name="self">Who connects.</param>
    /// <param name="address">Where to.</param>
    /// <param name="added">What a person added.</param>
    /// <param name="passwordFile">Where the password is; null where another way is used, or none is needed.</param>
    public static string ConnectionInfo(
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

        return ConnectionWords.Text(own
            .Concat(added.Where(word => !own.ContainsKey(word.Key)))
            .Concat(s_usualWords.Where(word => !own.ContainsKey(word.Key) && !added.ContainsKey(word.Key))));
    }

    /// <summary>What a person added to primary_conninfo.</summary>
    public static ValueMap<string> AddedWords(string file)
    {
        var words = ConnectionWords.Parse(ValueOf(file, "primary_conninfo"));
        if (words.IsEmpty)
        {
            words = ConnectionWords.Parse(ValueOf(file, KeptWords));
        }

        return ValueMap<string>.Of(words.Where(word => !s_ownWords.Contains(word.Key)
            && !(s_usualWords.TryGetValue(word.Key, out var usual) && usual == word.Value)
            && !word.Value.EndsWith(DataFolder.PasswordFile, StringComparison.Ordinal)));
    }

    /// <summary>The password as a file of libpq's has it, for any server; empty where there is none.</summary>
    public static string PasswordLine(PostgresSettings settings) => settings.ReplicationPassword is not { } password ? ""
        : $"*:*:*:{Escaped(settings.ReplicationUser)}:{Escaped(password)}\n";

    private static string Escaped(string value) =>
        value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(":", "\\:", StringComparison.Ordinal);

    /// <summary>The slot of a standby on its primary: letters, digits and underscores.</summary>
    public static string SlotOf(string node) => SlotPrefix + string.Concat(node.ToLowerInvariant().Select(letter =>
        letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') ? letter : '_'));

    /// <summary>Begins the names of our slots.</summary>
    public const string SlotPrefix = "ha_";

    /// <summary>A condition for those of pg_replication_slots that are ours. An underscore of "like" would mean any
    /// letter, and others keep slots, too.</summary>
    public const string OwnSlots = $"starts_with(slot_name, '{SlotPrefix}') and slot_type = 'physical'";

    /// <summary>The server's command line settings: what a standby needs so that it can be promoted at once, and an old
    /// primary so that it can be rewound.</summary>
    /// <remarks>Where wal_retrieve_retry_interval is at its default of 5 s, a standby that lost its primary a moment
    /// ago sleeps that long before it lets itself be promoted.</remarks>
    /// <param name="settings">Where the server is.</param>
    /// <param name="node">Its node.</param>
    /// <param name="commit">synchronous_commit; null to leave it to its configuration.</param>
    public static IReadOnlyList<string> StartArguments(PostgresSettings settings, string node, string? commit)
    {
        var arguments = new List<string>
        {
            "-D", settings.Data, "-p", settings.Port.ToString(CultureInfo.InvariantCulture),
            "-c", $"unix_socket_directories={settings.SocketFolder}", "-c", "hot_standby=on",
            "-c", "wal_retrieve_retry_interval=200ms", "-c", "recovery_target_timeline=latest", "-c", $"cluster_name={node}",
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

    /// <summary>Reads a file of lines such as NAME = 'value'; leaves out what is none.</summary>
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

    // In a configuration file a quote is doubled, and so is a backslash.
    private static string Quoted(string value) =>
        $"'{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    // Of several lines the server takes the last.
    private static string ValueOf(string file, string name)
    {
        var line = file.Split('\n').LastOrDefault(line =>
            line.Split('=')[0].Trim().Equals(name, StringComparison.OrdinalIgnoreCase)) ?? "";
        var value = line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim();
        return value is ['\'', .., '\''] and { Length: > 1 }
            ? value[1..^1].Replace("''", "'", StringComparison.Ordinal).Replace("\\\\", "\\", StringComparison.Ordinal) : value;
    }
}
