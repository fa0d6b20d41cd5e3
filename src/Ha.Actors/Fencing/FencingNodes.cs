using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Which node carries out a fencing, and when it is tried again after a failure: pure. Any member may use any
/// device that no constraint keeps from it, so what one of them cannot reach another one may.</summary>
public static class FencingNodes
{
    /// <summary>How long after all have failed it is tried again: doubled each time, up to the greatest.</summary>
    public static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(2);

    /// <summary>The longest wait between two rounds of tries.</summary>
    public static readonly TimeSpan GreatestRetry = TimeSpan.FromSeconds(60);

    /// <summary>The node that does it: who has failed least since the target was last fenced; of those who watches a
    /// device for it, who fenced last, the coordinator. A target that is alone gets its own request, which makes it
    /// stop everything and start afresh.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="target">Who is to be fenced.</param>
    /// <param name="self">The coordinator.</param>
    /// <param name="now">Seconds since 1970.</param>
    public static string For(Cib cib, string target, string self, long now)
    {
        var devices = DevicesFor(cib, target);
        var failures = Failures(cib, target);
        var last = cib.Status.Fencing.LastOrDefault(record => record.State == FencingState.Succeeded
            && record.Device.Split('+').Any(devices.Contains))?.Executor;
        return Able(cib, target, now)
            .OrderBy(node => failures.Count(record => record.Executor == node))
            .ThenBy(node => Watches(cib, node, devices) ? 0 : 1)
            .ThenBy(node => node == last ? 0 : 1)
            .ThenBy(node => node == self ? 0 : 1)
            .ThenBy(node => node, StringComparer.Ordinal)
            .FirstOrDefault() ?? self;
    }

    /// <summary>When fencing of a node may be tried again; null for at once, as after a failure of one node where
    /// others have not tried.</summary>
    public static long? RetryAt(Cib cib, string target, long now)
    {
        var failures = Failures(cib, target);
        if (failures.Count == 0)
        {
            return null;
        }

        var tries = Able(cib, target, now)
            .Select(node => failures.Count(record => record.Executor == node)).DefaultIfEmpty(failures.Count).ToList();
        var rounds = tries.Min();
        if (rounds < tries.Max())
        {
            return null;
        }

        if (int.TryParse(cib.Configuration.Property("fencing-max-attempts"), out var most) && most > 0 && rounds >= most)
        {
            // Somebody wants it so; without the option it is tried every minute.
            return failures[0].CompletedAt + (long)RecheckInterval(cib.Configuration).TotalSeconds;
        }

        var seconds = Math.Min(
            GreatestRetry.TotalSeconds, FirstRetry.TotalSeconds * Math.Pow(2, Math.Max(0, rounds - 1)));
        return failures[0].CompletedAt + (long)seconds;
    }

    private static TimeSpan RecheckInterval(Configuration configuration) =>
        HoconUnits.TryDuration(configuration.Property("cluster-recheck-interval") ?? "", "s", out var interval).Length == 0
            && interval > TimeSpan.Zero ? interval : TimeSpan.FromMinutes(15);

    // Failures in a row, the youngest first.
    private static List<FencingRecord> Failures(Cib cib, string target) =>
    [
        .. cib.Status.Fencing
            .Where(record => record.Target == target)
            .Reverse()
            .TakeWhile(record => record.State == FencingState.Failed),
    ];

    // Members other than the target; of them those that may use all devices of some attempt, where there are such.
    private static List<string> Able(Cib cib, string target, long now)
    {
        var members = cib.Status.Nodes
            .Where(node => node is { IsMember: true, IsProcessUp: true, Join: "member" } && node.Name != target)
            .Select(node => node.Name)
            .ToList();
        var attempts = FencingDevices.Attempts(cib.Configuration, target);
        var able = members.Where(node =>
        {
            var forbidden = FencingFacts.Forbidden(cib, node, now);
            return attempts.Any(devices => !devices.Any(device => forbidden.Contains(device.Id)));
        }).ToList();
        return able.Count > 0 ? able : members;
    }

    private static HashSet<string> DevicesFor(Cib cib, string target) =>
        FencingDevices.Attempts(cib.Configuration, target)
            .SelectMany(devices => devices)
            .Select(device => device.Id)
            .ToHashSet(StringComparer.Ordinal);

    // A monitor of it runs there, and said last that the device answers.
    private static bool Watches(Cib cib, string node, HashSet<string> devices) =>
        cib.Status.Find(node)!.History.Any(history => devices.Contains(history.ResourceId)
            && history.Entries.Where(entry => entry.Status != OperationStatus.Pending).MaxBy(entry => entry.CallId)
                is { ExitCode: 0, Operation: "start" or "monitor" });
}
