using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Computes the meta attributes that are passed to the agent for an operation. In order of precedence, they
/// come from the operation's own attributes, its meta attribute sets, and the operation defaults.</summary>
internal static class ActionMeta
{
    private const string DefaultTimeout = "20s";

    /// <summary>Returns an operation's configured meta attributes, sorted by name, with interval and timeout in
    /// milliseconds. The result is cached and must not be modified.</summary>
    public static SortedDictionary<string, string> Configured(
        PolicyRun run, PolicyResource resource, string task, int intervalMs) =>
        SettingsOf(run, resource, task, intervalMs).Meta;

    /// <summary>Returns the cached meta attributes and graph data of an operation, computing the meta attributes on
    /// first use.</summary>
    public static OperationSettings SettingsOf(PolicyRun run, PolicyResource resource, string task, int intervalMs)
    {
        var known = resource.OperationSettings ??= [];
        foreach (var settings in known)
        {
            if (settings.IntervalMs == intervalMs && string.Equals(settings.Task, task, StringComparison.Ordinal))
            {
                return settings;
            }
        }

        var made = new OperationSettings(task, intervalMs, Compute(run, resource, task, intervalMs));
        known.Add(made);
        return made;
    }

    private static SortedDictionary<string, string> Compute(
        PolicyRun run, PolicyResource resource, string task, int intervalMs)
    {
        var meta = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var definition = resource.IsPrimitive ? OperationDefinitions.Find(resource, task, intervalMs) : null;
        var input = run.RuleInput with
        {
            Agent = resource.Agent,
            Operation = task,
            Interval = TimeSpan.FromMilliseconds(intervalMs),
        };
        AddSets(meta, run.Cib.Configuration.OperationDefaults, input);
        if (task == Tasks.Monitor && intervalMs == 0 && MostFrequentTimeout(resource) is { } probeTimeout)
        {
            meta["timeout"] = probeTimeout;
        }

        if (definition is not null)
        {
            AddSets(meta, definition.Meta, input);
            foreach (var (name, value) in definition.Attributes)
            {
                meta[name] = value;
            }

            meta["name"] = definition.Name;
        }

        SetTimes(run, resource, meta, task, intervalMs);
        return meta;
    }

    private static void AddSets(
        SortedDictionary<string, string> meta, ValueList<AttributeSet> sets, in RuleInput input)
    {
        if (sets.IsEmpty)
        {
            return;
        }

        foreach (var (name, pair) in AttributeSets.Unpack(sets, input, out _))
        {
            if (pair.Value is { } value)
            {
                meta[name] = value;
            }
        }
    }

    // A probe uses the timeout of the monitor with the shortest interval.
    private static string? MostFrequentTimeout(PolicyResource resource)
    {
        if (!resource.IsPrimitive || OperationDefinitions.MostFrequentMonitor(resource) is not { } monitor)
        {
            return null;
        }

        if (monitor.Attributes.TryGetValue("timeout", out var own))
        {
            return own;
        }

        foreach (var set in monitor.Meta)
        {
            foreach (var pair in set.Values)
            {
                if (pair is { Name: "timeout", Value: { } value })
                {
                    return value;
                }
            }
        }

        return null;
    }

    private static void SetTimes(
        PolicyRun run, PolicyResource resource, SortedDictionary<string, string> meta, string task, int intervalMs)
    {
        meta.Remove("interval");
        if (intervalMs > 0)
        {
            meta["interval"] = Number(intervalMs);
        }

        var timeout = meta.GetValueOrDefault("timeout", DefaultTimeout);
        if (resource.IsFencingDevice && (task == Tasks.Start || task == Tasks.Monitor)
            && Parameters.Of(run, resource, null).TryGetValue("pcmk_monitor_timeout", out var ofDevice))
        {
            timeout = ofDevice;
        }

        meta["timeout"] = Number(ValueText.Milliseconds(timeout, otherwise: 20_000));
        SetStartDelay(run, meta, intervalMs);
    }

    // With interval-origin, the first run is delayed until the next multiple of the interval after that origin.
    private static void SetStartDelay(PolicyRun run, SortedDictionary<string, string> meta, int intervalMs)
    {
        if (meta.TryGetValue("start-delay", out var delay))
        {
            meta["start-delay"] = Number(ValueText.Milliseconds(delay, otherwise: 0));
        }
        else if (meta.TryGetValue("interval-origin", out var origin) && intervalMs > 0
            && DateTimeOffset.TryParse(
                origin, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at))
        {
            var interval = Math.Max(intervalMs / 1000, 1);
            var past = (run.Now + run.CorrectionSeconds - at.ToUnixTimeSeconds()) % interval;
            var seconds = past > 0 ? interval - past : -past;
            meta["start-delay"] = Number(seconds * 1000);
        }
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The data that all actions for one operation of a resource share, cached for one scheduler run.</summary>
internal sealed class OperationSettings(string task, int intervalMs, SortedDictionary<string, string> meta)
{
    public string Task { get; } = task;

    public int IntervalMs { get; } = intervalMs;

    /// <summary>The operation's configured meta attributes, such as timeout, sorted by name.</summary>
    public SortedDictionary<string, string> Meta { get; } = meta;

    /// <summary>The resource parameters that <see cref="Attributes"/> was built from. The cached attributes are valid
    /// only for an action that has this same object.</summary>
    public object? Parameters { get; set; }

    /// <summary>The parameters and meta attributes that all actions of this operation pass to the agent, sorted by
    /// name; null until first used. Maintained by <see cref="GraphAttributes"/>.</summary>
    public List<KeyValuePair<string, string>>? Attributes { get; set; }

    /// <summary>The cached graph XML for this operation's probes; null until the first probe is written.</summary>
    public ProbeText? ProbeXml { get; set; }
}
