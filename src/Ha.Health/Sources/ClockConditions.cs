using System.Globalization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Sources;

/// <summary>Differences between the corrected cluster clock and the hosts' clocks. Witnesses are left out.</summary>
internal static class ClockConditions
{
    /// <summary>The transient attribute of a node whose clock differs: that clock minus the uncorrected cluster clock,
    /// in seconds. The value thus stays true after a correction.</summary>
    public const string Attribute = "#clock-offset";

    public static readonly ConditionKind ClusterWrong = new(
        "cluster-clock-wrong", Severity.Warning, "The cluster clock differs from the clocks of all hosts.",
        "Check NTP, and run `ha cluster sync-clock`.");

    public static readonly ConditionKind HostDiffers = new(
        "host-clock-differs", Severity.Info, "A host's clock differs from the cluster clock.",
        "Check NTP on all hosts.");

    // Date specifications are evaluated once a minute.
    private const long ToleranceSeconds = 60;

    public static IEnumerable<Condition> Of(HealthInput input)
    {
        var correction = ClockCorrection.Of(input.Cib.Configuration);
        var hosts = Offsets(input.Cib);
        var differing = hosts.FindAll(host => Math.Abs(host.Offset - correction) >= ToleranceSeconds);

        if (differing.Count > 0 && differing.Count == hosts.Count)
        {
            var (node, offset) = differing[0];
            return
            [
                ClusterWrong.Of(
                    "",
                    $"The cluster clock differs from the clocks of all hosts, and is {Describe(correction - offset)} that of {node}. Date rules follow the cluster clock.",
                    "ha cluster sync-clock"),
            ];
        }

        return differing.Select(host => HostDiffers.Of(
            host.Node, $"The clock of {host.Node} is {Describe(host.Offset - correction)} the cluster clock.",
            "Check NTP on all hosts."));
    }

    /// <summary>Returns the value of a node's <see cref="Attribute"/> for the offset that it has measured. A published
    /// value is kept while it is roughly right, so that rounding and drift cause no commits.</summary>
    public static string? ReportOf(Cib cib, string node, long offset)
    {
        var correction = ClockCorrection.Of(cib.Configuration);
        var value = PublishedBy(cib.Status.Find(node)) is { } old && Math.Abs(old - offset) < ToleranceSeconds / 2
            ? old : offset;
        return Math.Abs(value - correction) >= ToleranceSeconds ? value.ToString(CultureInfo.InvariantCulture) : null;
    }

    /// <summary>Returns why the cluster should not adopt the clock of a node with this offset, or null.</summary>
    public static string? WhyNotAdopt(Cib cib, string node, long offset)
    {
        // A report is only exact to within the tolerance.
        var hosts = Offsets(cib);
        var others = hosts.FindAll(host => host.Node != node && Math.Abs(host.Offset - offset) >= 2 * ToleranceSeconds);
        return others.Count == 0 || others.Count * 2 < hosts.Count ? null
            : $"The clock of {node} differs from that of {string.Join(", ", others.Select(host => host.Node))}.";
    }

    private static List<(string Node, long Offset)> Offsets(Cib cib) =>
    [
        .. cib.Status.Nodes.Where(state => state is { IsMember: true, IsProcessUp: true, IsRemote: false }
                && !Witnesses.Contains(cib.Configuration, state.Name))
            .Select(state => (state.Name, PublishedBy(state) ?? ClockCorrection.Of(cib.Configuration))),
    ];

    private static long? PublishedBy(NodeState? state) =>
        ClockCorrection.Parse(state?.Attributes.FindFirst(Attribute)?.Value);

    private static string Describe(long seconds)
    {
        var minutes = (Math.Abs(seconds) + 30) / 60;
        var length = minutes < 120 ? $"{minutes} min" : minutes < 2880 ? $"{minutes / 60} h" : $"{minutes / 1440} days";
        return $"{length} {(seconds > 0 ? "ahead of" : "behind")}";
    }
}
