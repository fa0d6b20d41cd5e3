using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Databases.Data;

/// <summary>Decides when a disk counts as full, and warns before it is.</summary>
public static class DiskRules
{
    private const int MaxSamples = 61;

    // A trend must show in each part of its period, so that one large file is no trend.
    private const int TrendParts = 3;

    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromMinutes(1);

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
