using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases;

/// <summary>Decides what a primary does when it cannot write, and warns before a disk is full.</summary>
/// <remarks>The primary hands its role over only if its successor could commit. A node that is short of space has a
/// reduced score, so if one load has filled every disk, the primary stays and reports.</remarks>
public static class DiskRules
{
    private const int MaxSamples = 61;

    // A trend must show in each part of its period, so that one large file is no trend.
    private const int TrendParts = 3;

    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromMinutes(1);

    // The role returns if the scheduler may promote no other node, and each attempt disconnects the readers.
    private static readonly TimeSpan s_handoverPause = TimeSpan.FromMinutes(10);

    // The number of samples in each part of a period, and how far that period's trend is extrapolated.
    private static readonly (int PartSamples, TimeSpan Horizon)[] s_periods =
        [(2, TimeSpan.FromMinutes(30)), (20, TimeSpan.FromHours(12))];

    // The time left is rounded up to one of these, because each change of a warning is a commit.
    private static readonly int[] s_minutesLeft = [10, 30, 120, 360, 720];

    /// <summary>Samples the free space, and records since when the server has been unable to write.</summary>
    public static DatabaseState Track(DatabaseState state, ServerView server, TimeSpan now)
    {
        var samples = state.FreeSpace;
        var isDue = samples.IsEmpty || now - samples[^1].At >= s_sampleInterval;
        return state with
        {
            UnwritableSince = server.Disk.IsFull || server.WriteError.Length > 0 ? state.UnwritableSince ?? now : null,
            FreeSpace = server.Disk == DiskUse.Unknown ? []
                : isDue ? [.. samples.TakeLast(MaxSamples - 1), (now, server.Disk.FreeBytes)] : samples,
        };
    }

    /// <summary>Returns why a server could not take the writes of a primary, or empty.</summary>
    public static string Shortage(ServerView server) =>
        server.DiskWarning.Length > 0 ? server.DiskWarning : server.WriteError;

    /// <summary>Returns a warning with the time until the disk is full. Returns empty if that is far off, or if the
    /// disk is already nearly full.</summary>
    public static string Forecast(DatabaseState state, ServerView server)
    {
        var times = s_periods.Select(period => TimeLeft(state.FreeSpace, period.PartSamples, period.Horizon));
        if (server.DiskWarning.Length > 0 || times.Min() is not { } left)
        {
            return "";
        }

        var minutes = s_minutesLeft.First(step => step >= left.TotalMinutes);
        var time = minutes < 60 ? $"{minutes} minutes" : $"{minutes / 60} hours";
        return $"at the current rate, the disk of {server.Disk.Path} will be full within {time}. Free some space, or enlarge the disk";
    }

    /// <summary>Adds to the decision of a primary what follows from the state of its disk.</summary>
    public static DatabaseDecision AsPrimary(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, DatabaseDecision decision,
        TimeSpan now)
    {
        // A query that fills the disk with temporary files fails, and frees them at once.
        if (state.UnwritableSince is not { } since || now - since < policy.SilenceTimeout)
        {
            return decision with { Notes = [.. decision.Notes, Shortage(server), Forecast(state, server)] };
        }

        var obstacle = WhyItStays(policy, state, cluster, now);
        var cause = server.WriteError.Length > 0 ? $"the primary accepts no writes, because {server.WriteError}"
            : $"the disk of {server.Disk.Path} is full, so writes are about to fail";
        var text = obstacle.Length == 0 ? $"{cause}. A replica that has room takes over"
            : $"{cause}. Free some space, or repair the disk. The primary stays, because {obstacle}";
        return decision with
        {
            Score = obstacle.Length == 0 ? PromotionScoreRules.HandingOver : decision.Score,
            Finding = server.WriteError.Length > 0 ? new Finding(Finding.WritesBlocked, text) : decision.Finding,
            Notes = [text, .. decision.Notes],
        };
    }

    private static string WhyItStays(DatabasePolicy policy, DatabaseState state, ClusterView cluster, TimeSpan now)
    {
        if (cluster.IsPaused)
        {
            return "the resource is in maintenance mode";
        }

        var scores = cluster.Scores.Where(one => one.Node != cluster.Self).Select(one => one.Score).ToList();
        var ready = scores.Count(score => score > PromotionScoreRules.HighestReduced);
        if (ready == 0 || cluster.Record is not { } record || ReadinessRules.UnchosenRisk(policy, cluster).Length > 0)
        {
            return "no replica both has room and is sure to have every commit";
        }

        if (!policy.MayWriteAlone && ready + scores.Count(PromotionScoreRules.Excluded.Equals) <= record.Needed)
        {
            return "the commits of its successor would wait for a replica that has room";
        }

        return state.HandedOverAt is { } at && at < state.RoleSince && now - at < s_handoverPause
            ? "no replica took over at the last attempt" : "";
    }

    private static TimeSpan? TimeLeft(ValueList<(TimeSpan At, long Bytes)> samples, int partSamples, TimeSpan horizon)
    {
        if (samples.Count <= TrendParts * partSamples)
        {
            return null;
        }

        var points = Enumerable.Range(0, TrendParts + 1).Select(part => samples[^(1 + (part * partSamples))]).ToList();
        var bytesPerSecond = points.Zip(points.Skip(1), (later, earlier) =>
            (earlier.Bytes - later.Bytes) / (later.At - earlier.At).TotalSeconds).Min();
        return bytesPerSecond * horizon.TotalSeconds > points[0].Bytes
            ? TimeSpan.FromSeconds(points[0].Bytes / bytesPerSecond) : null;
    }
}
