using Ha.Actors.Fencing;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Sources;

/// <summary>Hosts that claim to be a node, and hosts that keep crashing.</summary>
internal static class HostConditions
{
    public static readonly ConditionKind Duplicate = new(
        "duplicate-host", Severity.Warning, "A host that claims to be a member was kept out.",
        "Power off the copy. If it is the real node, confirm it.");

    public static readonly ConditionKind Superseded = new(
        "node-ran-twice", Severity.Critical, "Two hosts have run as the same node at once.",
        "Power off the copy, and check the data of the resources.");

    public static readonly ConditionKind Restarting = new(
        "host-restarting", Severity.Warning, "A host has crashed three times in 10 minutes.",
        "Drain it, and check its power and hardware.");

    // A host that is kept out disconnects, so the cluster cannot see when it is switched off.
    private const long DuplicateSeconds = 30 * 60;

    private const int MinResets = 3;
    private const long ResetWindowSeconds = 10 * 60;
    private const long StableSeconds = 5 * 60;

    public static IEnumerable<Condition> Of(HealthInput input)
    {
        var records = HostRecord.AllOf(input.Cib.Configuration);

        // Without quorum, only this node's own observations are up to date.
        var duplicates = records.Select(record => record.Duplicate).OfType<DuplicateHost>()
            .Concat(input.View.Duplicates.Values)
            .GroupBy(one => one.Node, StringComparer.Ordinal).Select(all => all.MaxBy(one => one.At)!)
            .Where(one => input.Now - one.At < DuplicateSeconds && !records.Any(record => HasJoinedSince(record, one)));
        return duplicates.Select(Describe).Concat(records.SelectMany(record => Restarts(input, record)));
    }

    // The host was no copy, but the node with a new part.
    private static bool HasJoinedSince(HostRecord record, DuplicateHost duplicate) =>
        record.Node == duplicate.Node && record.Since >= duplicate.At
        && HostIdentity.In(record.Host) is { } member && HostIdentity.In(duplicate.Host) is { } host
        && member.Match(host) is MachineMatch.Same or MachineMatch.Unknown;

    private static Condition Describe(DuplicateHost duplicate) => (duplicate.Node, duplicate.WasMember) switch
    {
        (var node, true) => Superseded.Of(
            node,
            $"Two hosts have run as {node} at the same time, so its resources may have run twice. The earlier one has returned, and is kept out as a duplicate.",
            $"Power off the host that is a copy, and check the data of the resources. If the earlier host is the real {node}, then run 'ha node confirm-host' on it."),
        (var node, false) => Duplicate.Of(
            node,
            $"A host that claims to be {node} was kept out as a duplicate. It is a copy, such as a restored virtual machine, or its hardware has changed.",
            $"Power off the copy. If that host is meant to be {node}, verify that no other host runs as {node}, and run 'ha node confirm-host' on it."),
    };

    // Fencing is reported by itself, so it counts only together with a later crash that the cluster did not notice.
    private static IEnumerable<Condition> Restarts(HealthInput input, HostRecord record)
    {
        if (record.Crashes is not [.., var last] || input.Now - last >= StableSeconds)
        {
            return [];
        }

        var resets = input.Cib.Status.Fencing
            .Where(one => one.Target == record.Node && one is { State: FencingState.Succeeded, Action: not "on" })
            .Where(one => one.Executor.Length > 0 && !TestFencing.Includes(one))
            .Select(one => one.CompletedAt).Concat(record.Crashes).Count(at => last - at < ResetWindowSeconds);
        return resets < MinResets ? [] :
        [
            Restarting.Of(
                record.Node,
                $"The host {record.Node} keeps restarting. It has booted {resets} times in {ResetWindowSeconds / 60} minutes without a clean shutdown.",
                $"Run 'ha node drain {record.Node}', and check its power, its hardware and 'journalctl -b -1' there."),
        ];
    }
}
