using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Sorts operation history entries by age and finds the entries that are still relevant.</summary>
internal static class HistoryOrder
{
    // Histories up to this length use insertion sort. Longer ones use a library sort, which gives the same result for a
    // consistent history.
    private const int FewEntries = 64;

    /// <summary>Sorts entries from oldest to newest. If two compare equal, the one listed later counts as
    /// older.</summary>
    public static void Sort(ValueList<HistoryEntry> entries, List<HistoryEntry> sorted)
    {
        sorted.Clear();
        if (entries.Count > FewEntries)
        {
            sorted.AddRange(entries.Reverse().OrderBy(entry => entry.CallId < 0 ? int.MaxValue : entry.CallId)
                .ThenBy(entry => entry.LastChange));
            return;
        }

        for (var index = entries.Count - 1; index >= 0; index--)
        {
            var entry = entries[index];
            var place = sorted.Count;
            while (place > 0 && Compare(sorted[place - 1], entry, isSameNode: true) > 0)
            {
                place--;
            }

            sorted.Insert(place, entry);
        }
    }

    /// <summary>Returns true if the first entry is newer than the second.</summary>
    public static bool IsNewer(HistoryEntry one, HistoryEntry other, bool isSameNode) =>
        Compare(one, other, isSameNode) > 0;

    /// <summary>Returns the index of the entry that last made or found the resource active, and the index of the last
    /// completed stop. Each is -1 if there is none.</summary>
    public static (int Start, int Stop) ActiveRange(List<HistoryEntry> sorted)
    {
        int start = -1, stop = -1, monitored = -1, promoted = -1;
        for (var place = 0; place < sorted.Count; place++)
        {
            var entry = sorted[place];
            switch (entry.Operation)
            {
                case Tasks.Stop when entry.Status == OperationStatus.Done:
                    stop = place;
                    break;
                case Tasks.Start or Tasks.MigrateFrom:
                    start = place;
                    break;
                case Tasks.Monitor when monitored <= stop && entry.ExitCode is 0 or 8:
                    monitored = place;
                    break;
                case Tasks.Promote or Tasks.Demote:
                    promoted = place;
                    break;
            }
        }

        if (start == -1)
        {
            start = promoted != -1 ? promoted : monitored;
        }

        return (start, stop);
    }

    // Returns the log index at which a running cluster planned the operation; null for an entry that Pacemaker wrote,
    // whose transition key ends with a UUID instead of a transition's name such as T12.
    private static long? LogIndexOf(HistoryEntry entry) =>
        entry.TransitionKey.Split(':') is [_, var index, _, ['T' or 't', ..]]
        && long.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    // Call IDs order entries within one node. Across nodes, log indexes are used, or else timestamps, which have a
    // resolution of one second. Pending operations have no call ID.
    private static int Compare(HistoryEntry one, HistoryEntry other, bool isSameNode)
    {
        if (ReferenceEquals(one, other))
        {
            return 0;
        }

        if (one.OnNode.Length > 0 && other.OnNode.Length > 0)
        {
            isSameNode = one.OnNode == other.OnNode;
        }

        if (!isSameNode && LogIndexOf(one) is { } oneIndex && LogIndexOf(other) is { } otherIndex)
        {
            return oneIndex.CompareTo(otherIndex);
        }

        if (!isSameNode && one.LastChange > 0 && other.LastChange > 0 && one.LastChange != other.LastChange)
        {
            return one.LastChange.CompareTo(other.LastChange);
        }

        if (one.CallId < 0 && other.CallId < 0)
        {
            return 0;
        }

        if (one.CallId >= 0 && other.CallId >= 0)
        {
            return one.CallId != other.CallId
                ? one.CallId.CompareTo(other.CallId)
                : one.LastChange.CompareTo(other.LastChange);
        }

        return ComparePending(one, other);
    }

    // Compares a pending entry with a completed one. The pending operation may have been superseded, so their
    // transition numbers decide.
    private static int ComparePending(HistoryEntry one, HistoryEntry other)
    {
        if (!TryDecode(one, out var oneId, out var oneOwner) || !TryDecode(other, out var otherId, out var otherOwner))
        {
            return 0;
        }

        if (oneOwner != otherOwner || oneId == otherId)
        {
            return other.CallId < 0 ? -1 : 1;
        }

        // A transition number of -1 marks an operation during shutdown, which sorts last.
        if ((oneId >= 0 && oneId < otherId) || otherId == -1)
        {
            return -1;
        }

        return (otherId >= 0 && oneId > otherId) || oneId == -1 ? 1 : 0;
    }

    private static bool TryDecode(HistoryEntry entry, out int transition, out string owner)
    {
        var text = entry.TransitionMagic.Length > 0 ? entry.TransitionMagic : entry.TransitionKey;
        var parts = text[(text.IndexOf(';', StringComparison.Ordinal) + 1)..].Split(':');
        transition = 0;
        owner = parts.Length == 4 ? parts[3] : "";
        return parts.Length == 4
            && int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out transition);
    }
}
