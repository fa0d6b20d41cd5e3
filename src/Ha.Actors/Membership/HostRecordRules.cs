using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Membership;

/// <summary>Derives each node's <see cref="HostRecord"/> from its node reports and from the hosts that were kept
/// out.</summary>
public static class HostRecordRules
{
    private const int MaxRemembered = 8;

    // The members keep the same host out at slightly different times.
    private const long SameSightingSeconds = 60;

    /// <summary>Returns the boots that have taken the place of an earlier one that was still a member.</summary>
    public static IEnumerable<string> BootsAfterCrash(Status before, Status after) =>
        from state in after.Nodes
        let earlier = before.Find(state.Name)?.Incarnation
        where earlier != state.Incarnation
        let boot = HostIdentity.In(state.Incarnation)?.Boot
        where boot is not null && HostIdentity.In(earlier) is { } host && host.Boot != boot
        select boot;

    /// <summary>Returns the next change that is due, or null.</summary>
    /// <param name="view">The committed state.</param>
    /// <param name="afterCrash">The recent results of <see cref="BootsAfterCrash"/>.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static CibChange? Next(ReplicaView view, IReadOnlyCollection<string> afterCrash, long now)
    {
        var configuration = view.Cib.Configuration;
        foreach (var node in view.EngineNodes)
        {
            var stored = HostRecord.Of(configuration, node.Name, node.NodeId);
            var next = view.Cib.Status.Find(node.Name) is { IsProcessUp: true } state
                && HostIdentity.In(state.Incarnation) is { } host && host.Text != stored?.Host
                    ? WithBoot(
                        stored ?? new HostRecord(node.Name, node.NodeId, "", now, [], [], null), host,
                        afterCrash.Contains(host.Boot), now)
                    : stored;
            next = next is null ? null : WithDuplicate(next, view.Duplicates.GetValueOrDefault(node.Name));
            if (!ReferenceEquals(next, stored))
            {
                return next!.Store(configuration);
            }
        }

        return HostRecord.AllOf(configuration).FirstOrDefault(record => IsRemoved(view, record.Node))
            ?.Remove(configuration);
    }

    private static HostRecord WithBoot(HostRecord record, HostIdentity host, bool isAfterCrash, long now)
    {
        var boots = HostIdentity.In(record.Host) is { } last
            ? [.. record.EarlierBoots, last.Boot] : record.EarlierBoots;
        return record with
        {
            Host = host.Text,
            Since = now,
            EarlierBoots = [.. boots.Where(boot => boot != host.Boot).TakeLast(MaxRemembered)],
            Crashes = isAfterCrash ? [.. record.Crashes.Append(now).TakeLast(MaxRemembered)] : record.Crashes,
        };
    }

    private static HostRecord WithDuplicate(HostRecord record, DuplicateHost? seen) =>
        seen is not null && (record.Duplicate is not { } known
            || seen.At > known.At + (seen.Host == known.Host ? SameSightingSeconds : 0))
            ? record with { Duplicate = seen } : record;

    private static bool IsRemoved(ReplicaView view, string node) =>
        view.EngineNodes.All(one => one.Name != node) && view.Cib.Configuration.Nodes.All(one => one.Name != node)
        && view.Cib.Status.Find(node) is not { IsProcessUp: true };
}
