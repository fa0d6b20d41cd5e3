using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Publishes and reads the node attributes that <see cref="LineageChecks"/> needs to detect diverged MySQL
/// servers. Each value is an era (promotion number) and a GTID set. Nothing is published for MariaDB.</summary>
internal sealed class LineageAttributes(MariadbServer server)
{
    private const string LineageName = "lineage";
    private const string HeldName = "held";

    /// <summary>Saves and publishes the local primary's lineage: all GTIDs that it has or can ever assign. The local
    /// server must be the primary named in <paramref name="record"/>.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> PublishLineage(SyncRecord record, MariadbStatus status, CancellationToken cancel)
    {
        if (status.Sets is not { } sets)
        {
            return "";
        }

        var lineage = LineageChecks.LineageOf(sets);
        server.DataDirectory.Write(lineage);
        return await Publish(LineageName, record, lineage, cancel);
    }

    /// <summary>Returns the lineage (all GTIDs that it has or can ever assign) of the primary named in the record, or
    /// null if that primary has not published it.</summary>
    public GtidSet? LineageOf(SyncRecord record) => Published(record.Primary, LineageName, record);

    /// <summary>Publishes the set of transactions that this server has. Call this before publishing the server's
    /// <see cref="DataReport"/>, which contains only their count.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public Task<string> PublishHeld(CancellationToken cancel) => server.Facts.Record is { } record
        && (server.Process.IsAlive() ? server.LastStatus?.Sets?.All : GtidSet.Parse(server.DataDirectory.Marker?.Gtid ?? "")) is { IsEmpty: false } held
            ? Publish(HeldName, record, held, cancel) : server.Facts.Publish(HeldName, null, cancel);

    /// <summary>Returns the GTID set that a node published with <see cref="PublishHeld"/> under the current primary, or
    /// null if there is none.</summary>
    public GtidSet? HeldBy(string node) => server.Facts.Record is { } record ? Published(node, HeldName, record) : null;

    private Task<string> Publish(string name, SyncRecord record, GtidSet set, CancellationToken cancel) =>
        server.Facts.Publish(name, $"{EraOf(record)} {set.Text}", cancel);

    private GtidSet? Published(string node, string name, SyncRecord record) =>
        server.Facts.Published(node, name)?.Split(' ') is [var era, var set] && era == EraOf(record)
            ? GtidSet.Parse(set) : null;

    private static string EraOf(SyncRecord record) => record.Reached.Timeline.ToString(CultureInfo.InvariantCulture);
}
