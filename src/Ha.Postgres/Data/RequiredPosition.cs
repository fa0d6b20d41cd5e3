using Ha.Databases.Data;
using Ha.Postgres.Server;

namespace Ha.Postgres.Data;

/// <summary>The file <c>ha-required</c>, which has the primary's position at the time when a backup replaced this
/// standby's data. Until the standby has received that much, it lacks transactions that it may have acknowledged. The
/// file is a stored format.</summary>
internal static class RequiredPosition
{
    public const string FileName = "ha-required";

    /// <summary>True if data at the given position has caught up, or never had to. Removes the file then.</summary>
    public static bool IsReached(PostgresServer server, WalPosition position)
    {
        if (!WalPosition.TryParse(server.DataDirectory.ReadText(FileName).TrimEnd(), out var required))
        {
            return true;
        }

        if (position >= required)
        {
            Clear(server);
        }

        return position >= required;
    }

    /// <summary>Removes the requirement.</summary>
    public static void Clear(PostgresServer server) =>
        server.Account.Impersonate(() => File.Delete(Path.Combine(server.DataDirectory.Path, FileName)));
}
