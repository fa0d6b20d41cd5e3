using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;

namespace Ha.Databases;

/// <summary>What one node knows about a database resource from the committed cluster state.</summary>
/// <param name="Resource">The resource ID, for the commands that messages suggest.</param>
/// <param name="Record">The committed sync record; null before the first promotion.</param>
/// <param name="Nodes">All configured nodes.</param>
/// <param name="Members">The nodes that are currently in the cluster.</param>
public sealed record ClusterView(
    string Resource, string Self, SyncRecord? Record, ValueList<string> Nodes, ValueList<string> Members)
{
    /// <summary>The absent nodes that are fenced or were shut down cleanly.</summary>
    public ValueList<string> Off { get; init; }

    /// <summary>True if the node that the record names is a member and runs as the primary.</summary>
    public bool IsPrimaryUp { get; init; }

    /// <summary>The positions that the other nodes reported.</summary>
    public ValueList<DataReport> Reports { get; init; }

    /// <summary>The promotion scores of the members that have one. A managed node leaves out the members in
    /// maintenance mode, because they take no part in a failover.</summary>
    public ValueList<(string Node, int Score)> Scores { get; init; }

    /// <summary>The members that have published a <see cref="DatabaseDecision.WhyUnready"/>.</summary>
    public ValueList<(string Node, string Why)> Unready { get; init; }

    /// <summary>The managed members whose replicas run, and have replicated since they started.</summary>
    public ValueList<string> Replicas { get; init; }

    /// <summary>What the members have published about the shared settings.</summary>
    public ValueList<(string Node, ChangeResult Result)> Changes { get; init; }

    /// <summary>The administrator's acceptance of a loss, if it applies to the current record.</summary>
    public AcceptedLoss? Accepted { get; init; }

    /// <summary>The position at which this node stopped being the primary of the current record, if known.</summary>
    public WalPosition? Final { get; init; }

    /// <summary>Set if a primary was promoted at this position without comparing it with this node's data.</summary>
    public WalPosition? UncheckedAfter { get; init; }

    /// <summary>The administrator's pending request, such as <see cref="DatabaseNames.RecloneRequest"/>.</summary>
    public string Request { get; init; } = "";

    /// <summary>True if the administrator has excluded this node from promotion.</summary>
    public bool NeverPromotes { get; init; }

    /// <summary>True if the administrator has excluded this node from the synchronous standbys.</summary>
    public bool NeverAcknowledges { get; init; }

    /// <summary>True if the administrator has excluded this node from serving reads.</summary>
    public bool ServesNoReads { get; init; }

    /// <summary>True if the resource is in maintenance mode or unmanaged on this node.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The latest era that ended with a promotion of a volatile server that may have lacked writes of its
    /// replicas; 0 if there is none.</summary>
    public int LossyEra { get; init; }

    /// <summary>True if this part of the cluster was down, and has continued with its own log while the rest is off.
    /// The rest may have committed later records; see <see cref="BranchRules"/>.</summary>
    public bool MayBeOutdated { get; init; }

    /// <summary>True if this node's data belongs to a branch that the cluster's log does not know.</summary>
    public bool HasUnlistedBranch { get; init; }

    /// <summary>True if this node's data was promoted in a log that has since been discarded, and the database
    /// continues without it. An outdated record has not decided that yet, so all nodes' data is compared.</summary>
    public bool IsOnOtherBranch =>
        HasUnlistedBranch && Record is not null && !IsLastPrimary && (IsPrimaryUp || !MayBeOutdated);

    /// <summary>True if a lost node is not fenced, and so may have committed later records by itself.</summary>
    public bool IsUnfenced { get; init; }

    /// <summary>True if a Redis primary has accepted writes without a replica, and none has caught up since.</summary>
    public bool HasWrittenAlone { get; init; }

    /// <summary>True if the record names this node as the primary.</summary>
    public bool IsLastPrimary => Record?.Primary == Self;

    /// <summary>The command that replaces this node's data with a copy of the primary.</summary>
    public string RecloneCommand => $"ha db reclone {Resource} {Self}";

    /// <summary>The command that allows a promotion that may lose transactions.</summary>
    public string AcceptLossCommand => $"ha db accept-loss {Resource}";

    /// <summary>The command that makes one node's data the cluster's database.</summary>
    public string AdoptCommand => $"ha db adopt {Resource} NODE";

    /// <summary>True if this node's data, at the given position, may have transactions that the last promotion left
    /// out. Its position then says nothing about which of the primary's transactions it has.</summary>
    public bool MayHaveForked(WalPosition own) =>
        !IsLastPrimary && UncheckedAfter is { } promotedAt && own.MayExceed(promotedAt);

    /// <summary>True if data at the given position is from before a promotion that may have lost writes. The saved
    /// positions of restarted servers are too coarse to show that the primary has all of that data.</summary>
    public bool PredatesLoss(WalPosition? own) =>
        own is { Timeline: > 0 and var era } && era <= LossyEra && Record?.Reached.Timeline > LossyEra;

    /// <summary>Returns a member's promotion score, or null if it has none.</summary>
    public int? ScoreOf(string node) =>
        Scores.Where(one => one.Node == node).Select(one => (int?)one.Score).FirstOrDefault();
}

/// <summary>An administrator's permission for one promotion that may lose acknowledged transactions.</summary>
/// <param name="Serial">The serial of the record that it applies to; 0 before the first promotion.</param>
/// <param name="Node">The node whose data becomes the database, whatever other nodes have; null for the most advanced
/// copy of the current database.</param>
public sealed record AcceptedLoss(long Serial, string? Node)
{
    /// <summary>The option value, such as "7" or "7 n2".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Serial} {Node}").TrimEnd();

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static AcceptedLoss? Parse(string text) => text.Split(' ') is { Length: 1 or 2 } words
        && long.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var serial)
            ? new AcceptedLoss(serial, words.ElementAtOrDefault(1)) : null;
}

/// <summary>The position at which the primary of a record stopped accepting writes. It is kept outside the data
/// directory, so it reveals a disk that was rolled back while the database was stopped.</summary>
/// <param name="Serial">The serial of that record.</param>
public sealed record FinalPosition(long Serial, WalPosition Position)
{
    /// <summary>The option value, such as "7 3:0/5000148".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Serial} {Position}");

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static FinalPosition? Parse(string text) => text.Split(' ') is [var number, var at]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var serial)
        && WalPosition.TryParse(at, out var position) ? new FinalPosition(serial, position) : null;
}

/// <summary>The list of nodes whose data was not compared at a promotion that may have lost transactions, such as
/// "n2=3:0/64,n3=3:0/64". Each entry has the position of the promoted server. A listed node with data beyond that
/// position may have the only copy of acknowledged transactions.</summary>
public static class UncheckedNodes
{
    /// <summary>The entry's position if the promoted data had a log of its own, so that positions say nothing about
    /// what the node has in common with it.</summary>
    public static readonly WalPosition Incomparable = new(0, ulong.MaxValue);

    /// <summary>Returns the position for the entries that a promotion of this node adds. A timeline that an outdated
    /// record does not know comes from a promotion in a discarded log, and may have forked anywhere.</summary>
    public static WalPosition PositionFor(DataReport own, ClusterView cluster) =>
        own.HasOwnLog || cluster.HasUnlistedBranch || cluster.MayHaveForked(own.Position)
        || (cluster.MayBeOutdated && own.Position.Timeline > cluster.Record?.Reached.Timeline)
            ? Incomparable : own.Position;

    /// <summary>Returns the position in a node's entry, or null if the node is not listed.</summary>
    public static WalPosition? PositionOf(string list, string node) => Entries(list)
        .Where(entry => IsFor(entry, node))
        .Select(entry => WalPosition.TryParse(entry[(node.Length + 1)..], out var at) ? at : default(WalPosition?))
        .FirstOrDefault();

    /// <summary>Adds nodes to the list. A node that is already listed keeps its earlier entry, unless the new one is
    /// <see cref="Incomparable"/>.</summary>
    public static string With(string list, IEnumerable<string> nodes, WalPosition position)
    {
        var kept = position == Incomparable ? nodes.Aggregate(list, Without) : list;
        var added = nodes.Where(node => PositionOf(kept, node) is null).Select(node => $"{node}={position}");
        return string.Join(',', Entries(kept).Concat(added));
    }

    /// <summary>Removes a node from the list.</summary>
    public static string Without(string list, string node) =>
        string.Join(',', Entries(list).Where(entry => !IsFor(entry, node)));

    private static string[] Entries(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static bool IsFor(string entry, string node) => entry.StartsWith($"{node}=", StringComparison.Ordinal);
}
