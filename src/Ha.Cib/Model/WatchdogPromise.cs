using System.Globalization;
using Ha.Hocon;

namespace Ha.InformationBase.Model;

/// <summary>What a node has promised of its watchdog: so long after a majority last heard it, it is off, or runs
/// nothing of the cluster's. It says so itself, in an attribute that lasts as long as its program: nodes of releases
/// that know nothing of it never say so, and nobody counts on theirs. Pure.</summary>
public static class WatchdogPromise
{
    /// <summary>Where a node says it: whole milliseconds.</summary>
    public const string Attribute = "#ha-watchdog";

    /// <summary>The cluster option by which people ask for it.</summary>
    public const string Option = "fencing-watchdog-timeout";

    private const string OldOption = "stonith-watchdog-timeout";

    /// <summary>The end of a promise that no feeding may reach: a feeding that comes late, clocks that do not run
    /// alike.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>By how much a promise is longer than the watchdog's own time, at least: the margin, and two rounds of
    /// asking the others whether they hear this node.</summary>
    public static readonly TimeSpan LeastBeyond = TimeSpan.FromSeconds(3);

    /// <summary>What a node has promised; null for nothing.</summary>
    public static TimeSpan? Of(NodeState? state)
    {
        foreach (var set in state?.Attributes ?? [])
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == Attribute)
                {
                    var isNumber = long.TryParse(
                        pair.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds);
                    return isNumber && milliseconds > 0 ? TimeSpan.FromMilliseconds(milliseconds) : null;
                }
            }
        }

        return null;
    }

    /// <summary>A promise as the attribute has it.</summary>
    public static string Text(TimeSpan promise) =>
        ((long)promise.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    /// <summary>What the option says.</summary>
    /// <returns>Null for 0, which is the default: a watchdog frees nothing. Negative for twice each watchdog's own
    /// time.</returns>
    public static TimeSpan? Asked(Configuration configuration)
    {
        var text = (configuration.Property(Option) ?? configuration.Property(OldOption) ?? "0").Trim();
        return text.StartsWith('-') ? TimeSpan.FromSeconds(-1)
            : HoconUnits.TryDuration(text, "s", out var time).Length == 0 && time > TimeSpan.Zero ? time : null;
    }

    /// <summary>True where watchdogs can make lost nodes harmless under a configuration.</summary>
    public static bool Counts(Configuration configuration)
    {
        var votes = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Votes).ToList();
        return Asked(configuration) is not null && configuration.IsFencingEnabled && WhyNot(configuration) is null
            && (votes.Count == 0 || OutlivesOne(votes));
    }

    /// <summary>What a node with a watchdog shall promise.</summary>
    /// <param name="cib">What the cluster wants.</param>
    /// <param name="watchdog">The watchdog's own time.</param>
    /// <param name="why">Why it shall promise nothing, though the option asks for it; empty otherwise.</param>
    public static TimeSpan? Wanted(Cib cib, TimeSpan watchdog, out string why)
    {
        why = "";
        if (Asked(cib.Configuration) is not { } asked || !cib.Configuration.IsFencingEnabled)
        {
            return null;
        }

        var time = asked < TimeSpan.Zero ? watchdog * 2 : asked;
        why = WhyNot(cib.Configuration)
            ?? (!OutlivesOne(VotesOf(cib)) ? "a node that lost one other would restart itself: it takes three nodes" : null)
            ?? (time < watchdog + LeastBeyond
                ? $"{Option} is {HoconUnits.Show(time)}, and this host's watchdog needs {HoconUnits.Show(watchdog + LeastBeyond)}" : "");
        return why.Length == 0 ? time : null;
    }

    /// <summary>Why nobody can promise anything under a configuration; null where they can.</summary>
    public static string? WhyNot(Configuration configuration) =>
        configuration.Property("no-quorum-policy") is { } policy and ("freeze" or "ignore" or "demote")
            ? $"with no-quorum-policy = {policy} a host that has lost the others goes on" : null;

    /// <summary>True where the loss of any one voter leaves a majority: otherwise each loss would be everybody's.
    /// </summary>
    public static bool OutlivesOne(IReadOnlyCollection<int> votes) =>
        votes.Count > 0 && votes.Sum() - votes.Max() > votes.Sum() / 2;

    private static List<int> VotesOf(Cib cib) => cib.Configuration.Nodes.Any(node => node.Kind == NodeKind.Member)
        ? [.. cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Votes)]
        : [.. cib.Status.Nodes.Where(node => !node.IsRemote).Select(_ => 1)];
}
