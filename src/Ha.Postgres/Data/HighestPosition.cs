using System.Globalization;
using System.Text;
using Ha.Databases.Server;
using Ha.Postgres.Server;

namespace Ha.Postgres.Data;

/// <summary>The highest WAL position that the primary has had since its promotion; see
/// <see cref="LogRules.Highest"/>.</summary>
/// <remarks>It is also kept in a file beside the server's socket. That file outlives the daemon, and is not replaced
/// when the data directory is restored. It is a stored format.</remarks>
internal sealed class HighestPosition(PostgresServer server)
{
    private ulong? _highest;

    private string FilePath => Path.Combine(
        server.Settings.SocketDirectory, string.Create(CultureInfo.InvariantCulture, $".ha-reached.{server.Settings.Port}"));

    /// <summary>Resets the position for a new role.</summary>
    public void Reset(bool isPromoted) => _highest = isPromoted ? 0 : null;

    /// <summary>Adds the primary's current position. Returns true if its WAL has ever gone backwards.</summary>
    public bool HasRegressed(ulong current)
    {
        var promotion = server.Facts.Record is { } record
            ? string.Create(CultureInfo.InvariantCulture, $"{record.SystemId} {record.PromotionId}") : "";
        var before = _highest;
        _highest = LogRules.Highest(before ?? Read(promotion), current);
        if (_highest != before)
        {
            Write(string.Create(CultureInfo.InvariantCulture, $"{_highest:D20} {promotion}\n"));
        }

        return _highest == LogRules.WentBack;
    }

    private ulong Read(string promotion) =>
        server.DataDirectory.ReadText(FilePath).TrimEnd().Split(' ', 2) is [var digits, var id] && id == promotion
        && ulong.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private void Write(string text)
    {
        try
        {
            server.Account.Impersonate(() =>
            {
                using var file = File.OpenHandle(FilePath, FileMode.OpenOrCreate, FileAccess.Write);
                var bytes = Encoding.UTF8.GetBytes(text);
                RandomAccess.Write(file, bytes, 0);
                RandomAccess.SetLength(file, bytes.Length);
            });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The position is still in memory.
        }
    }
}
