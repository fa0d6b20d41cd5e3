using System.Globalization;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;
using Ha.Resources.Watchdog;

namespace Ha.Api.Views;

/// <summary>Pure functions that build the <c>ha fence</c> replies from the configuration and the fencing
/// history.</summary>
internal static class FenceView
{
    private const string Reboot = "reboot";

    /// <summary>Returns the fencing methods of the node <paramref name="only"/>, or of all nodes if it is
    /// null.</summary>
    public static FenceTargetsReply Targets(Cib cib, string? only)
    {
        var configuration = cib.Configuration;
        var targets = Witnesses.OtherNodes(configuration).Select(node => node.Name)
            .Where(name => only is null || name == only).Select(name => Target(cib, name)).ToList();
        return new FenceTargetsReply
        {
            Targets = targets,
            FencingEnabled = configuration.IsFencingEnabled,
            Covered = configuration.IsFencingEnabled && targets.All(target => target.Attempts.Count > 0),
        };
    }

    /// <summary>Returns the fencing levels and the nodes to which each applies.</summary>
    public static FenceLevelsReply Levels(Configuration configuration, string? only)
    {
        var devices = FencingDevices.All(configuration).Select(device => device.Id).ToHashSet(StringComparer.Ordinal);
        var names = configuration.Nodes.Select(node => node.Name).Where(name => only is null || name == only).ToList();
        var uses = names.ToDictionary(
            name => name, name => FencingDevices.LevelsOf(configuration, name), StringComparer.Ordinal);
        return new FenceLevelsReply
        {
            Levels =
            [
                .. configuration.FencingLevels
                    .Select(level => new FenceLevelReply(
                        FencingTarget.Of(level),
                        level.Index, [.. level.Devices], [.. level.Devices.Where(id => !devices.Contains(id))],
                        [.. names.Where(name => uses[name].Contains(level))]))
                    .Where(level => only is null || level.Nodes.Count > 0)
                    .OrderBy(level => level.Target, StringComparer.Ordinal).ThenBy(level => level.Index),
            ],
            WithoutLevels = [.. names.Where(name => uses[name].IsEmpty)],
        };
    }

    /// <summary>Returns the fencing history, oldest first.</summary>
    public static FenceHistoryReply History(Cib cib, string? only) =>
        History(cib, cib.Status.Fencing.Select(record => LateFencing.Corrected(record, cib.Status)), only);

    /// <summary>Returns the given fencing records, oldest first.</summary>
    public static FenceHistoryReply History(Cib cib, IEnumerable<FencingRecord> records, string? only) => new()
    {
        Records =
        [
            .. records.Where(record => only is null || record.Target == only)
                .OrderBy(record => record.RequestedAt)
                .Select(record => new FenceRecordReply
                {
                    Node = record.Target,
                    Action = record.Action,
                    State = record.State.ToString().ToLowerInvariant(),
                    At = ClockCorrection.DateOf(cib, record.RequestedAt).UtcDateTime
                        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
                    Seconds = record.CompletedAt > 0 ? Math.Max(0, record.CompletedAt - record.RequestedAt) : null,
                    Origin = record.Origin,
                    By = record.Executor,
                    Device = record.Device,
                    Reason = record.Reason,
                    Error = record.Error,
                }),
        ],
    };

    private static FenceTargetReply Target(Cib cib, string node)
    {
        var configuration = cib.Configuration;
        var levels = FencingDevices.LevelsOf(configuration, node).OrderBy(level => level.Index)
            .ThenBy(level => level.Id, StringComparer.Ordinal).ToList();
        var attempts = FencingDevices.Attempts(configuration, node).Select(devices => Attempt(
            cib, node, devices,
            levels.FirstOrDefault(level => level.Devices.SequenceEqual(devices.Select(device => device.Id)))?.Index))
            .ToList();
        return new FenceTargetReply
        {
            Node = node,
            Attempts = attempts,
            LongestSeconds = attempts.Sum(attempt => attempt.LongestSeconds),
        };
    }

    // Returns how long the cluster waits for a lost node's watchdog to reset it. If the node has published no time and
    // fencing-watchdog-timeout is -1, assumes twice the default watchdog timeout.
    private static TimeSpan WatchdogWaitOf(Cib cib, string node) =>
        (WatchdogPromise.ConfiguredTimeout(cib.Configuration), WatchdogPromise.Of(cib.Status.Find(node))) switch
        {
            (var asked, { } promised) when !(asked > promised) => promised,
            ({ Ticks: > 0 } asked, _) => asked,
            _ => WatchdogChecks.DefaultTimeout * 2,
        };

    private static FenceAttemptReply Attempt(Cib cib, string node, ValueList<Primitive> devices, int? level)
    {
        var configuration = cib.Configuration;

        // A reboot with several devices first turns them all off, and only then turns them on again.
        var action = devices.Count > 1 ? "off" : Reboot;
        var uses = devices.Select(device =>
        {
            var parameters = FencingDevices.ParametersOf(device);
            if (FencingDevices.IsWatchdog(device))
            {
                return new FenceDeviceReply(
                    device.Id, device.Agent?.Type ?? "", node, WatchdogWaitOf(cib, node).TotalSeconds, 1, 0);
            }

            return new FenceDeviceReply(
                device.Id, device.Agent?.Type ?? "", FencingDevices.PlugOf(configuration, device, node),
                FencingDevices.TimeoutOf(action, parameters, configuration).TotalSeconds,
                FencingDevices.RetriesOf(action, parameters), FencingDevices.DelayOf(parameters, node, 1).TotalSeconds);
        }).ToList();
        return new FenceAttemptReply
        {
            Level = level,
            Devices = uses,
            LongestSeconds = uses.Sum(use => use.DelaySeconds + use.TimeoutSeconds),
        };
    }
}
