using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Regex = System.Text.RegularExpressions.Regex;
using RegexOptions = System.Text.RegularExpressions.RegexOptions;

namespace Ha.Resources.Fencing;

/// <summary>Pure functions that determine which devices can fence a node, and in which order. Source: Pacemaker's
/// device parameters (pcmk_*) and fencing topology.</summary>
public static class FencingDevices
{
    private const string HostArgument = "pcmk_host_argument";
    private const string Dynamic = "dynamic";

    private const string WatchdogAgent = "fence_watchdog";

    private static readonly string[] s_plugs = ["plug", "port"];

    // The implicit device that represents a node's own watchdog when watchdog fencing is enabled, as in Pacemaker.
    private static readonly Primitive s_watchdog = new()
    {
        Id = "watchdog",
        Agent = new AgentName(AgentName.FencingClass, null, WatchdogAgent),
        Parameters =
        [
            AttributeSet.Of("watchdog-parameters", [
                new NameValue("pcmk_reboot_retries", "1"), new NameValue("pcmk_off_retries", "1")]),
        ],
    };

    /// <summary>The default timeout of a fencing action.</summary>
    public static readonly TimeSpan DefaultTimeout = OptionKeys.FencingTimeout.Default;

    /// <summary>Returns the <see cref="ConfiguredAttempts"/> that the cluster can rely on; see
    /// <see cref="WrongDeviceRules"/>.</summary>
    public static ValueList<ValueList<Primitive>> Attempts(Configuration configuration, string target)
    {
        var (attempts, wrong) = (ConfiguredAttempts(configuration, target), WrongDevice.About(configuration, target));
        return wrong.IsEmpty ? attempts : [.. attempts.Where(level => WrongDeviceRules.WrongIn(level, wrong).IsEmpty)];
    }

    /// <summary>Returns the alternatives for fencing a target, in the order to try them. Each is a list of devices that
    /// must all succeed.</summary>
    /// <remarks>If the target has fencing levels, only those are used, in index order. A level with a missing device is
    /// skipped, because part of a level would not isolate the node. Without levels, each device that can fence the
    /// target is a separate alternative. If watchdog fencing is enabled, the node's watchdog comes last.
    /// <para>Storage devices leave the target running, so a level that has nothing else ends with the watchdog, and is
    /// skipped if watchdog fencing is unavailable. Without levels, all storage devices form one alternative.</para>
    /// <para>A level that <see cref="FalseDevices"/> spoil is skipped too.</para>
    /// </remarks>
    public static ValueList<ValueList<Primitive>> ConfiguredAttempts(Configuration configuration, string target)
    {
        var watchdog = WatchdogOf(configuration, target);
        var attempts = DeviceAttempts(configuration, target)
            .Where(devices => !FalseDevices.Spoil(configuration, devices, target))
            .Select(devices => !StorageFencing.NeedsWatchdog(devices) ? devices
                : watchdog is null ? [] : devices.Add(watchdog))
            .Where(devices => !devices.IsEmpty).ToValueList();
        return watchdog is null || attempts.Any(devices => devices.Any(IsWatchdog))
            ? attempts : attempts.Add([watchdog]);
    }

    /// <summary>True if the device is the watchdog pseudo-device. It switches nothing: the fencing node just waits for
    /// the target's own watchdog to fire.</summary>
    public static bool IsWatchdog(Primitive device) => device.Agent is { } agent && IsWatchdog(agent);

    /// <summary>True if the agent is <c>fence_watchdog</c>.</summary>
    public static bool IsWatchdog(AgentName agent) => agent is { IsFencing: true, Type: WatchdogAgent };

    /// <summary>True if the device's agent is <c>fence_sbd</c>.</summary>
    public static bool IsSbd(Primitive device) => device.Agent?.Type == SbdReport.Agent;

    /// <summary>Returns the <c>fence_sbd</c> devices that the cluster would use against a node.</summary>
    public static ValueList<Primitive> SbdDevicesFor(Configuration configuration, string node) =>
        !All(configuration).Any(IsSbd) || !configuration.IsFencingEnabled ? []
        : ConfiguredAttempts(configuration, node).SelectMany(devices => devices).Where(IsSbd)
            .DistinctBy(device => device.Id).ToValueList();

    // An explicitly configured watchdog device limits watchdog fencing to the nodes that it lists.
    private static Primitive? WatchdogOf(Configuration configuration, string target) =>
        !WatchdogPromise.IsUsable(configuration) || Witnesses.Contains(configuration, target) ? null
        : All(configuration).Where(IsWatchdog).ToList() is { Count: > 0 } own
            ? own.Find(device => CanFence(device, target))
        : s_watchdog;

    private static ValueList<ValueList<Primitive>> DeviceAttempts(Configuration configuration, string target)
    {
        if (Witnesses.Contains(configuration, target))
        {
            return [];
        }

        var isCounted = WatchdogPromise.IsUsable(configuration);
        var devices = All(configuration).Where(device => isCounted || !IsWatchdog(device))
            .ToDictionary(device => device.Id, StringComparer.Ordinal);
        if (isCounted && WatchdogOf(configuration, target) is { } watchdog)
        {
            devices.TryAdd(watchdog.Id, watchdog);
        }

        var levels = LevelsOf(configuration, target);
        return !levels.IsEmpty
            ? levels
                .OrderBy(level => level.Index)
                .ThenBy(level => level.Id, StringComparer.Ordinal)
                .Where(level => !level.Devices.IsEmpty && level.Devices.All(devices.ContainsKey))
                .Select(level => level.Devices.Select(id => devices[id]).ToValueList())
                .ToValueList()
            : devices.Values
                .Where(device => !IsWatchdog(device) && CanFence(device, target))
                .OrderBy(device => device.Id, StringComparer.Ordinal)
                .GroupBy(device => StorageFencing.IsDevice(device) ? "" : device.Id, StringComparer.Ordinal)
                .Select(group => group.ToValueList())
                .ToValueList();
    }

    /// <summary>Returns a target's fencing levels: those that name it, or else those of the first pattern that matches
    /// its name, or else those of the first node attribute that matches.</summary>
    public static ValueList<FencingLevel> LevelsOf(Configuration configuration, string target)
    {
        var named = configuration.FencingLevels.Where(level => level.Target == target).ToValueList();
        if (!named.IsEmpty)
        {
            return named;
        }

        var attributes = configuration.Nodes.FirstOrDefault(node => node.Name == target)?.Attributes ?? [];
        var first = configuration.FencingLevels.FirstOrDefault(level =>
                level.TargetPattern is { } pattern && MatchesPattern(pattern, target))
            ?? configuration.FencingLevels.FirstOrDefault(level =>
                level.TargetAttribute is { } name && attributes.Reverse().OrderByDescending(set => set.Score)
                    .SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == name).Value is { } value
                && value == level.TargetValue);
        return first is null
            ? []
            : configuration.FencingLevels
                .Where(level => level.TargetPattern == first.TargetPattern
                    && level.TargetAttribute == first.TargetAttribute && level.TargetValue == first.TargetValue
                    && level.Target is null)
                .ToValueList();
    }

    /// <summary>Returns all fence devices, including those in groups, whose <c>target-role</c> is not
    /// Stopped.</summary>
    public static IEnumerable<Primitive> All(Configuration configuration) => DeviceTargets.Enabled(configuration);

    /// <summary>Returns a device's parameters, merged from all of its attribute sets and its
    /// <see cref="AgentDefaults"/>.</summary>
    public static ValueMap<string> ParametersOf(Primitive device) =>
        AgentDefaults.AddTo(device.Agent, device.Parameters.EffectiveValues());

    /// <summary>True if a device lists the node as a target, or does not restrict its targets.</summary>
    public static bool CanFence(Primitive device, string target) => DeviceTargets.Contains(device, target);

    /// <summary>Returns the plug value for a target: the fixed plug in the device's parameters if there is one, or else
    /// the node's entry in <c>pcmk_host_map</c>, or else the node name.</summary>
    public static string PlugOf(string target, ValueMap<string> parameters) =>
        GivenPlug(parameters) ?? DeviceTargets.MappedValue(parameters, target) ?? target;

    /// <summary>Returns what identifies a target on a device, for display: its reservation key or its plug.</summary>
    public static string PlugOf(Configuration configuration, Primitive device, string target) =>
        (StorageFencing.UsesKeys(device) ? StorageFencing.KeyOf(configuration, device, target) : null)
        ?? PlugOf(target, ParametersOf(device));

    /// <summary>Returns the name of the parameter that passes the target to the agent, or null if none should be added
    /// because the plug is fixed or the argument is disabled. Source: Pacemaker Explained,
    /// "pcmk_host_argument".</summary>
    /// <param name="known">"plug" or "port", whichever the agent supports; empty if it supports neither, and null if
    /// that is unknown.</param>
    public static string? PlugArgument(ValueMap<string> parameters, string? known)
    {
        var argument = parameters.GetValueOrDefault(HostArgument) ?? known ?? s_plugs[^1];
        return argument is "none" or "" || GivenPlug(parameters) is not null ? null : argument;
    }

    // Most agents treat "plug" and "port" as synonyms and use whichever they read last.
    private static string? GivenPlug(ValueMap<string> parameters) =>
        (parameters.GetValueOrDefault(HostArgument) is { } own ? [own] : s_plugs)
            .Select(name => parameters.GetValueOrDefault(name))
            .LastOrDefault(value => value is not (null or "" or Dynamic));

    /// <summary>True if the parameter is a plug parameter whose value is empty or "dynamic", which means that the
    /// target is to be filled in.</summary>
    public static bool IsPlaceholder(string name, string value, ValueMap<string> parameters) => value is "" or Dynamic
        && (s_plugs.Contains(name, StringComparer.Ordinal) || parameters.GetValueOrDefault(HostArgument) == name);

    /// <summary>Returns the action name to pass to the agent: the value of <c>pcmk_ACTION_action</c> if it is set,
    /// otherwise the action itself.</summary>
    public static string AgentAction(string action, ValueMap<string> parameters) =>
        parameters.GetValueOrDefault($"pcmk_{action}_action") ?? action;

    /// <summary>Returns the device's <c>pcmk_ACTION_timeout</c>, or the given default if it is not set.</summary>
    public static TimeSpan TimeoutOf(string action, ValueMap<string> parameters, TimeSpan otherwise) =>
        Seconds(parameters.GetValueOrDefault($"pcmk_{action}_timeout")) ?? otherwise;

    /// <summary>Returns the time allowed for a device to fence, including all retries: its <c>pcmk_ACTION_timeout</c>,
    /// or else the cluster's <c>fencing-timeout</c>.</summary>
    public static TimeSpan TimeoutOf(string action, ValueMap<string> parameters, Configuration configuration) =>
        TimeoutOf(
            action, parameters,
            Seconds(OptionKeys.FencingTimeout.TextOf(configuration))
                is { Ticks: > 0 } common ? common : DefaultTimeout);

    /// <summary>Returns the number of attempts for an action, from <c>pcmk_ACTION_retries</c>: 1 to 10, and 2 by
    /// default.</summary>
    public static int RetriesOf(string action, ValueMap<string> parameters) =>
        int.TryParse(parameters.GetValueOrDefault($"pcmk_{action}_retries"), out var retries) ? Math.Clamp(retries, 1, 10) : 2;

    /// <summary>Returns the delay before fencing: <c>pcmk_delay_base</c>, which may be a per-target map, plus a random
    /// part of the remainder up to <c>pcmk_delay_max</c>.</summary>
    /// <param name="share">A random number from 0 to 1.</param>
    public static TimeSpan DelayOf(ValueMap<string> parameters, string target, double share)
    {
        var text = parameters.GetValueOrDefault("pcmk_delay_base") ?? "";
        var delay = text.Contains(':', StringComparison.Ordinal)
            ? Seconds(EntryOf(ValueMap<string>.Of(HostMap.Read(text)), target)) ?? TimeSpan.Zero
            : Seconds(text) ?? TimeSpan.Zero;
        var greatest = Seconds(parameters.GetValueOrDefault("pcmk_delay_max")) ?? TimeSpan.Zero;
        return greatest > delay ? delay + ((greatest - delay) * Math.Clamp(share, 0, 1)) : delay;
    }

    /// <summary>True if the devices' delays break the tie when two nodes try to fence each other at the same
    /// time.</summary>
    public static bool DelaysBreakTie(Configuration configuration, string one, string other)
    {
        (TimeSpan Least, TimeSpan Most) DelaysFor(string target) =>
            Attempts(configuration, target) is [[var device, ..], ..] && ParametersOf(device) is var parameters
                ? (DelayOf(parameters, target, 0), DelayOf(parameters, target, 1)) : default;
        var (first, second) = (DelaysFor(one), DelaysFor(other));
        return first != second || first.Least != first.Most;
    }

    // The pattern is user input, so it is matched without backtracking, in linear time. An invalid pattern matches no
    // node.
    private static bool MatchesPattern(string pattern, string target)
    {
        try
        {
            return Regex.IsMatch(target, pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    private static string? EntryOf(ValueMap<string> map, string target) =>
        NodeNameMatch.Find(map.Keys, target) is { } name ? map[name] : null;

    // Timers accept at most about 24 days, and no fencing takes longer than one.
    private static TimeSpan? Seconds(string? text) =>
        text is null || !IntervalText.TryParse(text, out var length)
            ? null : TimeSpan.FromTicks(Math.Clamp(length.Ticks, 0, TimeSpan.TicksPerDay));
}
