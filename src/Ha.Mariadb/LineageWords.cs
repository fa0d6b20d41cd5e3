using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>What MySQL servers tell each other for <see cref="LineageChecks"/>: an era and a set each. Of MariaDB
/// nothing is told.</summary>
internal sealed class LineageWords(MariadbScene scene)
{
    private const string LineageName = "lineage";
    private const string HeldName = "held";

    /// <summary>Keeps and tells the lineage of this node's server, which is the primary of this record.</summary>
    /// <returns>Empty, or why it was not told.</returns>
    public async Task<string> Tell(SyncRecord record, MariadbLook look, CancellationToken cancel)
    {
        if (look.Sets is not { } sets)
        {
            return "";
        }

        var lineage = LineageChecks.Of(sets);
        scene.Folder.Write(lineage);
        return await Say(LineageName, record, lineage, cancel).ConfigureAwait(false);
    }

    /// <summary>The lineage of this record's primary; null where it has not told it.</summary>
    public GtidSet? Of(SyncRecord record) => Said(record.Primary, LineageName, record);

    /// <summary>Tells which transactions the last report counted; before that report is told.</summary>
    /// <returns>Empty, or why it was not told.</returns>
    public Task<string> TellHeld(CancellationToken cancel) => scene.Facts.Record is { } record
        && (scene.Process.IsAlive() ? scene.Last?.Sets?.All : GtidSet.Parse(scene.Folder.Mark?.Gtid ?? "")) is { IsEmpty: false } held
            ? Say(HeldName, record, held, cancel) : scene.Facts.Say(HeldName, null, cancel);

    /// <summary>What a node told so under the present primary; null for nothing.</summary>
    public GtidSet? HeldBy(string node) => scene.Facts.Record is { } record ? Said(node, HeldName, record) : null;

    /// <summary>Names what was written on this replica itself; empty for nothing.</summary>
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
