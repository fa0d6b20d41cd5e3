using MySqlConnector;
using Npgsql;

namespace Ha.History;

/// <summary>A PostgreSQL or MariaDB database in which nodes store their histories.</summary>
/// <param name="Address">A URL such as postgresql://USER@HOST/DATABASE, as validated by <see cref="Validate"/>.</param>
/// <param name="Owner">The name of this node, which separates its data from that of other nodes in the same
/// database.</param>
public sealed record HistoryServer(Uri Address, string Owner)
{
    private const string Postgres = "postgresql";
    private const string MariaDb = "mariadb";
    private const string ModeKey = "?sslmode=";

    // These timeouts are chosen for the background history writer. A user's history query is also limited by its own
    // overall timeout.
    private const int ConnectSeconds = 5;
    private const int CommandSeconds = 60;

    // The sslmode values that a database URL may have. The next two arrays hold their Npgsql and MySqlConnector
    // equivalents, in the same order.
    private static readonly string[] s_sslModes = ["disable", "prefer", "require", "verify-full"];

    private static readonly SslMode[] s_ofPostgres =
        [SslMode.Disable, SslMode.Prefer, SslMode.Require, SslMode.VerifyFull];

    private static readonly MySqlSslMode[] s_ofMariaDb =
        [MySqlSslMode.Disabled, MySqlSslMode.Preferred, MySqlSslMode.Required, MySqlSslMode.VerifyFull];

    /// <summary>True for PostgreSQL; false for MariaDB.</summary>
    public bool IsPostgres => Address.Scheme == Postgres;

    /// <summary>Returns the reason why the text is not a valid database URL; null if it is valid.</summary>
    public static string? Validate(string text) =>
        !Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme is not (Postgres or MariaDb)
            || address.Host.Length == 0 || address.UserInfo.Length == 0 || address.AbsolutePath.Trim('/').Length == 0
            || address.AbsolutePath.Count(letter => letter == '/') != 1 || address.Fragment.Length > 0
            ? "is not a database URL. Use postgresql://USER@HOST/DATABASE, mariadb://USER@HOST/DATABASE or the word 'none'"
        : address.UserInfo.Contains(':', StringComparison.Ordinal)
            ? "must not contain a password. Store the password with 'ha secret set NAME', and set history-password = \"secret://NAME\""
        : address.Query.Length > 0 && !s_sslModes.Any(mode => address.Query == ModeKey + mode)
            ? $"has the unsupported URL query string '{address.Query}'. Remove it, or use {ModeKey} followed by one of {string.Join(", ", s_sslModes)}"
        : null;

    /// <summary>Returns the connection string.</summary>
    /// <param name="password">The password; empty for none.</param>
    /// <param name="isPooled">True to enable connection pooling.</param>
    internal string ConnectionOf(string password, bool isPooled)
    {
        var user = Uri.UnescapeDataString(Address.UserInfo);
        var database = Uri.UnescapeDataString(Address.AbsolutePath[1..]);
        var mode = Array.IndexOf(s_sslModes, Address.Query.Length > 0 ? Address.Query[ModeKey.Length..] : "prefer");
        return IsPostgres
            ? new NpgsqlConnectionStringBuilder
            {
                Host = Address.IdnHost,
                Port = Address.IsDefaultPort || Address.Port < 0 ? NpgsqlConnection.DefaultPort : Address.Port,
                Username = user,
                Password = password.Length > 0 ? password : null,
                Database = database,
                SslMode = s_ofPostgres[mode],
                Timeout = ConnectSeconds,
                CommandTimeout = CommandSeconds,
                ApplicationName = "ha",
                Pooling = isPooled,
            }.ToString()
            : new MySqlConnectionStringBuilder
            {
                Server = Address.IdnHost,
                Port = Address.Port < 0 ? 3306 : (uint)Address.Port,
                UserID = user,
                Password = password,
                Database = database,
                SslMode = s_ofMariaDb[mode],
                ConnectionTimeout = ConnectSeconds,
                DefaultCommandTimeout = CommandSeconds,
                ApplicationName = "ha",
                Pooling = isPooled,
            }.ToString();
    }
}
