using System.Globalization;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>How long the other nodes wait for a node's daemon before they fence its reachable host. Each node publishes
/// this in a transient attribute if it needs more than the default: because the failure detection time is long, or
/// because its daemon is about to restart. The next daemon's node report deletes the attribute. Older releases ignore
/// it.</summary>
public static class DaemonGraceReport
{
    /// <summary>The time that covers an ordinary restart of a daemon, which stops no resources.</summary>
    public const int DefaultSeconds = 20;

    private const string Restart = "restart";

    /// <summary>Returns the attribute's value, or null if the default is long enough.</summary>
    public static string? TextOf(TimeSpan grace, bool isRestart)
    {
        var seconds = (int)Math.Ceiling(grace.TotalSeconds);
        return seconds <= DefaultSeconds ? null
            : string.Create(CultureInfo.InvariantCulture, $"{seconds}{(isRestart ? $" {Restart}" : "")}");
    }

    /// <summary>Returns the number of seconds for which the cluster waits for the node's daemon.</summary>
    public static int SecondsOf(NodeState? state) =>
        int.TryParse(FieldsOf(state)[0], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? Math.Max(seconds, DefaultSeconds) : DefaultSeconds;

    /// <summary>Returns true if the node's daemon has announced that it is restarting.</summary>
    public static bool IsRestarting(NodeState? state) => FieldsOf(state) is [_, Restart, ..];

    private static string[] FieldsOf(NodeState? state) =>
        (AttributeKeys.DaemonGrace.TextOf(state) ?? "").Split(' ');
}
