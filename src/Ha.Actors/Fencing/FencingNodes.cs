using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Chooses the node that executes a fencing request, and the backoff after failures. Any member may use any
/// device unless a constraint bans it. A failed request is therefore retried on another member, which may be able to
/// reach the device. Pure functions.</summary>
public static class FencingNodes
{
    /// <summary>The backoff after the first round, in which every eligible node has tried and failed to fence the
    /// target. It doubles with each further round, up to <see cref="MaxRetry"/>.</summary>
    public static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(2);

    /// <summary>The maximum backoff between two rounds of attempts.</summary>
    public static readonly TimeSpan MaxRetry = TimeSpan.FromSeconds(60);

    /// <summary>Returns the node that should fence the target. Nodes with the fewest recent fencing failures come
    /// first. Ties go to an unfenced node, then to a node that monitors a suitable device, then to the node that last
    /// used such a device, then to the coordinator. If the target is the only member, it is assigned its own request,
    /// which makes it stop all resources and restart.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="self">The name of the coordinator.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static string ChooseExecutor(Cib cib, string target, string self, long now)
    {
        var devices = DevicesFor(cib, target);
        var failures = Failures(cib, target);
        var last = cib.Status.Fencing.LastOrDefault(record => record.State == FencingState.Succeeded
            && record.Device.Split('+').Any(devices.Contains))?.Executor;

        // The agent of a request that a rejoin canceled may still be running, and only its node knows that.
        var interrupted = failures is [{ Error: FencingRecord.JoinedAgain } canceled, ..] ? canceled.Executor : null;
        return EligibleExecutors(cib, target, now)
            .OrderBy(node => node == interrupted ? 0 : 1)
            .ThenBy(node => failures.Count(record => record.Executor == node))
            .ThenBy(node => HasKey(cib, node) ? 0 : 1)
            .ThenBy(node => MonitorsDevice(cib, node, devices) ? 0 : 1)
            .ThenBy(node => node == last ? 0 : 1)
            .ThenBy(node => node == self ? 0 : 1)
            .ThenBy(node => node, StringComparer.Ordinal)
            .FirstOrDefault() ?? self;
    }

    /// <summary>Returns the cluster time at which fencing of the target may be retried. Null means immediately: there
    /// was no failure, or some eligible node has not tried in this round.</summary>
    public static long? RetryAt(Cib cib, string target, long now)
    {
        var failures = Failures(cib, target);
        if (failures.Count == 0)
        {
            return null;
        }

        var tries = EligibleExecutors(cib, target, now)
            .Select(node => failures.Count(record => record.Executor == node)).DefaultIfEmpty(failures.Count).ToList();
        var rounds = tries.Min();
        if (rounds < tries.Max())
        {
            return null;
        }

        if (int.TryParse(cib.Configuration.Property(OptionKeys.FencingMaxAttempts.Name), out var maxAttempts)
            && maxAttempts > 0 && rounds >= maxAttempts)
        {
            // The configured fencing-max-attempts is reached, so wait for cluster-recheck-interval. Without that
            // option, fencing is retried every minute.
            return failures[0].CompletedAt + (long)RecheckInterval(cib.Configuration).TotalSeconds;
        }

        var seconds = Math.Min(
            MaxRetry.TotalSeconds, FirstRetry.TotalSeconds * Math.Pow(2, Math.Max(0, rounds - 1)));
        return failures[0].CompletedAt + (long)seconds;
    }

    private static TimeSpan RecheckInterval(Configuration configuration) =>
        OptionKeys.ClusterRecheckInterval.Of(configuration) is { Ticks: > 0 } interval
            ? interval : OptionKeys.ClusterRecheckInterval.Default;

    // Returns the target's latest consecutive fencing failures, newest first.
    private static List<FencingRecord> Failures(Cib cib, string target) =>
    [
        .. cib.Status.Fencing
            .Where(record => record.Target == target)
            .Reverse()
            .TakeWhile(record => record.State == FencingState.Failed),
    ];

    // Returns the members, other than the target, that may use all devices of at least one fencing level. If there are
    // none, returns all members other than the target. A witness has no secrets, so it is never one of them.
    private static List<string> EligibleExecutors(Cib cib, string target, long now)
    {
        var members = cib.Status.Nodes
            .Where(node => node is { IsMember: true, IsProcessUp: true, Join: "member" } && node.Name != target)
            .Select(node => node.Name)
            .Except(Witnesses.Of(cib.Configuration))
            .ToList();
        var attempts = FencingDevices.Attempts(cib.Configuration, target);
        var able = members.Where(node =>
        {
            var forbidden = FencingFacts.ForbiddenDevices(cib, node, now);
            return attempts.Any(devices => !devices.Any(device => forbidden.Contains(device.Id)));
        }).ToList();
        return able.Count > 0 ? able : members;
    }

    private static HashSet<string> DevicesFor(Cib cib, string target) =>
        FencingDevices.Attempts(cib.Configuration, target)
            .SelectMany(devices => devices)
            .Select(device => device.Id)
            .ToHashSet(StringComparer.Ordinal);

    // Only a node that is registered with a disk can remove another node's key from it.
    private static bool HasKey(Cib cib, string node) =>
        UnfencingReport.Of(cib, node) is { State: UnfencingState.Ready, Digest.Length: > 0 };

    // Returns true if the node monitors one of the devices and its last start or monitor succeeded.
    private static bool MonitorsDevice(Cib cib, string node, HashSet<string> devices) =>
        cib.Status.Find(node)!.History.Any(history => devices.Contains(history.ResourceId)
            && history.Entries.Where(entry => entry.Status != OperationStatus.Pending).MaxBy(entry => entry.CallId)
                is { ExitCode: 0, Operation: OperationName.Start or OperationName.Monitor });
}
