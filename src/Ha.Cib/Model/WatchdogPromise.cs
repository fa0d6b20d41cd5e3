using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>The rules for watchdog promises. A watchdog promise is a duration that a node guarantees to its peers:
/// within that time after its last quorum contact, the node has reset or runs no resources. Each node publishes its
/// promise in a transient attribute. Nodes with older releases publish none, so the cluster never relies on their
/// watchdogs.</summary>
public static class WatchdogPromise
{
    /// <summary>The transient node attribute that holds the node's promised time to reset, in milliseconds.</summary>
    public const string Attribute = "#ha-watchdog";

    /// <summary>The cluster option that enables watchdog fencing.</summary>
    public const string Option = "fencing-watchdog-timeout";

    /// <summary>The safety margin by which the watchdog must reset the host before the promised time ends. It covers a
    /// delay in feeding the watchdog, and clock drift.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>The minimum by which the promised time to reset must exceed the watchdog's timeout:
    /// <see cref="Margin"/> plus two heartbeat intervals.</summary>
    public static readonly TimeSpan MinHeadroom = TimeSpan.FromSeconds(3);

    /// <summary>Returns the time within which a node has promised to reset after losing quorum contact, or null if it
    /// has published none.</summary>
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

    /// <summary>Formats a promised time to reset as the value of <see cref="Attribute"/>.</summary>
    public static string Text(TimeSpan promise) =>
        ((long)promise.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the value of fencing-watchdog-timeout.</summary>
    /// <returns>Null for the default, 0, which disables watchdog fencing. A negative value means twice each watchdog's
    /// own timeout.</returns>
    public static TimeSpan? ConfiguredTimeout(Configuration configuration)
    {
        var text = OptionKeys.FencingWatchdogTimeout.Of(configuration).Trim();
        return text.StartsWith('-') ? TimeSpan.FromSeconds(-1)
            : HoconUnits.TryDuration(text, "s", out var time).Length == 0 && time > TimeSpan.Zero ? time : null;
    }

    /// <summary>Returns true if watchdog fencing is enabled and usable with this configuration.</summary>
    public static bool IsUsable(Configuration configuration)
    {
        var votes = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Votes).ToList();
        return ConfiguredTimeout(configuration) is not null && configuration.IsFencingEnabled && PolicyConflict(
            configuration) is null
            && (votes.Count == 0 || ToleratesOneFailure(votes) || StoreWitness.IsOn(configuration));
    }

    /// <summary>Returns the time to reset that a node with a watchdog should promise, or null if it should promise
    /// none.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="watchdog">The timeout of the node's watchdog.</param>
    /// <param name="why">The reason why no promise is possible although fencing-watchdog-timeout is set; otherwise
    /// empty.</param>
    public static TimeSpan? Desired(Cib cib, TimeSpan watchdog, out string why)
    {
        why = "";
        if (ConfiguredTimeout(cib.Configuration) is not { } asked || !cib.Configuration.IsFencingEnabled)
        {
            return null;
        }

        var time = asked < TimeSpan.Zero ? watchdog * 2 : asked;
        why = PolicyConflict(cib.Configuration)
            ?? (!ToleratesOneFailure(VotesOf(cib)) && !StoreWitness.IsOn(cib.Configuration)
                ? "watchdog fencing needs at least three voting nodes, so that quorum survives the failure of any one" : null)
            ?? (time < watchdog + MinHeadroom
                ? $"{Option} is {HoconUnits.Show(time)}, but must be at least {HoconUnits.Show(watchdog + MinHeadroom)} "
                    + $"(the watchdog's timeout of {HoconUnits.Show(watchdog)} plus a safety margin of {HoconUnits.Show(MinHeadroom)})" : "");
        return why.Length == 0 ? time : null;
    }

    /// <summary>Returns the reason why the no-quorum-policy rules out watchdog fencing, or null if it does
    /// not.</summary>
    public static string? PolicyConflict(Configuration configuration) =>
        configuration.NoQuorumPolicy is ("freeze" or "ignore" or "demote") and var policy
            ? $"with no-quorum-policy = {policy}, a node without quorum keeps running its resources, so watchdog fencing would be unsafe" : null;

    /// <summary>Returns true if a majority remains after the loss of any one voter. Otherwise a single failure would
    /// make all nodes reset.</summary>
    public static bool ToleratesOneFailure(IReadOnlyCollection<int> votes) =>
        votes.Count > 0 && votes.Sum() - votes.Max() > votes.Sum() / 2;

    /// <summary>Returns the votes of each member.</summary>
    public static IReadOnlyList<int> VotesOf(Cib cib) =>
        cib.Configuration.Nodes.Any(node => node.Kind == NodeKind.Member)
        ? [.. cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Votes)]
        : [.. cib.Status.Nodes.Where(node => !node.IsRemote).Select(_ => 1)];
}
