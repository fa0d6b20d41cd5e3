using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Databases.Promotion;

/// <summary>The input for computing a node's promotion score.</summary>
/// <param name="Self">This node's name.</param>
/// <param name="State">The state of its server.</param>
/// <param name="Record">The committed sync record; null before the first promotion.</param>
/// <param name="Own">Its replication position.</param>
/// <param name="Known">The last reported positions of the other nodes, by node name.</param>
public sealed record ScoreView(
    string Self, ServerState State, SyncRecord? Record, WalPosition Own, ValueMap<string> Known);

/// <summary>The state of a database server, as used for its promotion score.</summary>
public enum ServerState
{
    /// <summary>The server is not running.</summary>
    Stopped,

    /// <summary>The server is not yet a standby: it is waiting for a primary, being rewound or cloned, or
    /// recovering.</summary>
    Joining,

    /// <summary>The server is a standby, either replicating or waiting for a primary.</summary>
    Standby,

    /// <summary>The server accepts writes.</summary>
    Primary,

    /// <summary>The server process exists but does not respond.</summary>
    Silent,
}

/// <summary>Computes promotion scores for the scheduler, which promotes the node with the highest score. The score only
/// ranks the candidates; whether a promotion is safe is checked during the promote action.</summary>
public static class PromotionScoreRules
{
    /// <summary>The score of the current primary.</summary>
    public const int Primary = 1000;

    /// <summary>The score of a running standby that was the most recent primary.</summary>
    public const int LastPrimary = 900;

    /// <summary>The score of a primary whose server has exited while standbys can replace it. It prevents that node
    /// from being promoted again. Removing the score would not be enough, because a daemon that has just started has no
    /// score either.</summary>
    public const int Unfit = -1;

    /// <summary>The score of the most advanced synchronous standby. The others get one point less for each standby
    /// ahead of them.</summary>
    public const int SyncStandby = 500;

    /// <summary>The score of a node that the administrator has excluded from promotion. Such a node still reports its
    /// position to a candidate.</summary>
    public const int Excluded = -2;

    /// <summary>The score of a running primary that cannot write, which makes the scheduler switch over. Unlike
    /// <see cref="Unfit"/>, it does not make the replicas disconnect before the demotion.</summary>
    public const int HandingOver = -3;

    /// <summary>Divides the score of a candidate that is short of space. That ranks it below all that are not, and
    /// keeps the order among its like.</summary>
    public const int ShortageDivisor = 10;

    /// <summary>Divides the score of a candidate whose promotion has just failed, so that any other goes
    /// first.</summary>
    public const int FailureDivisor = 100;

    /// <summary>A divided score is never above this, and the score of a sound synchronous standby always is.</summary>
    public const int HighestReduced = 100;

    /// <summary>The score of the node whose data the administrator has chosen with <c>ha db adopt</c>.</summary>
    public const int Chosen = 2000;

    /// <summary>The score of the last primary if its server has restarted and so lost what it had only in
    /// memory.</summary>
    public const int FromDisk = 50;

    /// <summary>The score of the most advanced server that may be promoted only because a loss was accepted.</summary>
    public const int AfterLoss = 40;

    /// <summary>The score of a server that lacks some of its files, once a loss was accepted.</summary>
    public const int Damaged = 1;

    /// <summary>Subtracted while a standby does not apply what it receives, as during a backup.</summary>
    public const int StalledPenalty = 100;

    /// <summary>Subtracted while a standby has a <see cref="ServerView.WhyUnready"/>.</summary>
    public const int UnreadyPenalty = 200;

    /// <summary>Returns a node's promotion score, or null if it must not be promoted.</summary>
    public static int? Compute(ScoreView view) => view.State switch
    {
        ServerState.Primary => Primary,
        ServerState.Standby when view.Record is null => 100 - Ahead(view),
        ServerState.Standby when view.Record.Primary == view.Self => LastPrimary,
        ServerState.Standby when view.Record.SyncStandbys.Contains(view.Self) => SyncStandby - Ahead(view),
        _ => null,
    };

    /// <summary>True if this member will be promoted next: it has the highest score, with ties going to the name that
    /// sorts first.</summary>
    public static bool IsNext(string self, ValueList<string> members, Func<string, int?> scoreOf)
    {
        var own = scoreOf(self) ?? 0;
        return members.All(node => (scoreOf(node) ?? 0) is var other
            && (other < own || (other == own && string.CompareOrdinal(self, node) <= 0)));
    }

    // Counts the nodes that rank higher: those with a later position, or with the same position and a name that sorts
    // first.
    private static int Ahead(ScoreView view) => view.Known.Count(other =>
        WalPosition.TryParse(other.Value, out var position)
        && (position > view.Own || (position == view.Own && string.CompareOrdinal(other.Key, view.Self) < 0))
        && (view.Record is null || view.Record.SyncStandbys.Contains(other.Key)));
}
