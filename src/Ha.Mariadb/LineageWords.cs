using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Publishes and reads the node attributes that <see cref="LineageChecks"/> needs for MySQL. Each value is an
/// era (promotion number) and a GTID set. Nothing is published for MariaDB.</summary>
internal sealed class LineageWords(MariadbScene scene)
{
    private const string LineageName = "lineage";
    private const string HeldName = "held";

    /// <summary>Saves and publishes the lineage of the local server, which must be the primary of the given sync
    /// record.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Tell(SyncRecord record, MariadbLook look, CancellationToken cancel)
    {
        if (look.Sets is not { } sets)
        {
            return "";
        }

        var lineage = LineageChecks.Of(sets);
        scene.Folder.Write(lineage);
        return await Say(LineageName, record, lineage, cancel);
    }

    /// <summary>Returns the lineage of the sync record's primary, or null if the primary has not published
    /// it.</summary>
    public GtidSet? Of(SyncRecord record) => Said(record.Primary, LineageName, record);

    /// <summary>Publishes the GTID set that the latest data report counted. Call this before publishing that
    /// report.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public Task<string> TellHeld(CancellationToken cancel) => scene.Facts.Record is { } record
        && (scene.Process.IsAlive() ? scene.Last?.Sets?.All : GtidSet.Parse(scene.Folder.Mark?.Gtid ?? "")) is { IsEmpty: false } held
            ? Say(HeldName, record, held, cancel) : scene.Facts.Say(HeldName, null, cancel);

    /// <summary>Returns the GTID set that a node published with <see cref="TellHeld"/> under the current primary, or
    /// null if there is none.</summary>
    public GtidSet? HeldBy(string node) => scene.Facts.Record is { } record ? Said(node, HeldName, record) : null;

    /// <summary>Returns a message that lists this replica's errant transactions, or empty if there are none.</summary>
    public string Errant(MariadbLook look) => look.Sets is { } sets && scene.Folder.Lineage is { } lineage
        && scene.Facts.Record is { } record && record.Primary != scene.Facts.Cluster.Self
        && LineageChecks.Errant(sets, lineage) is { IsEmpty: false } errant
            ? $"it has errant transactions, which no primary wrote: {errant.Text}" : "";

    private Task<string> Say(string name, SyncRecord record, GtidSet set, CancellationToken cancel) =>
        scene.Facts.Say(name, $"{EraOf(record)} {set.Text}", cancel);

    private GtidSet? Said(string node, string name, SyncRecord record) =>
        scene.Facts.Said(node, name)?.Split(' ') is [var era, var set] && era == EraOf(record)
            ? GtidSet.Parse(set) : null;

    private static string EraOf(SyncRecord record) => record.Reached.Timeline.ToString(CultureInfo.InvariantCulture);
}
