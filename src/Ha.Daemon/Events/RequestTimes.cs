using System.Globalization;

namespace Ha.Daemon.Events;

/// <summary>Stores the time of a request at the end of its ID, because most changes of an administrator have no field
/// for it. The time then reaches every node's disk with the change, and earlier releases ignore it.</summary>
internal static class RequestTimes
{
    private const char Separator = '@';

    /// <summary>Returns the ID with a time of the cluster clock, in Unix seconds.</summary>
    public static string Add(string id, long seconds) => FormattableString.Invariant($"{id}{Separator}{seconds}");

    /// <summary>Returns the time in a request ID, or null if it has none.</summary>
    public static long? Of(string id) => id.LastIndexOf(Separator) is >= 0 and var at
        && long.TryParse(id.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? seconds : null;
}
