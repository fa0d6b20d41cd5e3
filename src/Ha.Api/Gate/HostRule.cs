using Ha.Api.Replies;
using Ha.Balancing;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Api.Gate;

/// <summary>Decides what each host's finding about a new configuration means for the change.</summary>
internal static class HostRule
{
    /// <summary>A host that activates the cluster's storage, and DRBD that can promote outdated data.</summary>
    public static IReadOnlyList<string> DangersToData { get; } = ["HA2194", "HA2195"];

    // The host lacks an agent, a secret, a server, its data, a program or a network, so a start would fail.
    private static readonly string[] s_cannotRun =
        ["HA2120", "HA2128", "HA2140", "HA2144", "HA2172", "HA2174", "HA2182", "HA2186", "HA2198", "HA2252", "HA2269"];

    public static IEnumerable<FindingReply> Of(GateInput input)
    {
        if (input is not { Next: { } next, Hosts: [_, ..] })
        {
            return [];
        }

        var origins = next.Resources.SelectMany(ResourceTree.Of).ToLookup(one => one.Id, one => one.Origin);
        return from report in input.Hosts
               let origin = origins[report.Resource].FirstOrDefault()
               let at = new Position(origin.File ?? "", origin.Line, origin.Column)
               select Of(input, next, report, at) with
               {
                   Node = report.Node, Names = report.Resource.Length > 0 ? [report.Resource] : [],
               };
    }

    private static FindingReply Of(GateInput input, Configuration next, HostReport report, Position at) => report switch
    {
        { Code: HostReport.Silent } => new(report.Code, FindingReply.None, report.Text),
        _ when DangersToData.Contains(report.Code) || report.Code == InputFirewall.Code =>
            GateText.Danger(report.Code, at, report.Text, report.Fix),
        { Code: "HA2242" or "HA2243" } when StoreInUse.Of(input.Cib.Configuration) is not null =>
            new(report.Code, FindingReply.Yes, $"The new witness-store does not work, and would replace one that does: {report.Text.TrimEnd('.')}.")
            {
                Fix = "Correct the URL, or add --yes to apply it anyway.",
            },
        _ when CannotRun(report) && HarmOf(input, next, report) is { } harm =>
            GateText.Danger(report.Code, at, $"{harm}: {report.Text}", report.Fix),
        _ => GateText.Of(report.Code, FindingReply.None, at, report.Text, report.Fix),
    };

    // Returns what the cluster would lose because the host cannot run the resource, or null.
    private static string? HarmOf(GateInput input, Configuration next, HostReport report)
    {
        if (ServiceSet.Of(next, report.Resource) is not { } service)
        {
            return Unfenceable(input, next, report) is { } target ? $"{report.Node} could no longer fence {target}" : null;
        }

        var runs = service.Members.Select(one => one.Id).Concat(service.Followed).Any(id => input.Cib.Status.Nodes.Any(
            node => ActivityChecks.On(node, id) is Activity.Started or Activity.Promoted));
        return runs && input.Planned[report.Resource].Any(one => one.Targets.Contains(report.Node))
            ? $"{report.Resource} would run on {report.Node}, and would fail there" : null;
    }

    // Returns a node that has a fencing level now, and whose new levels all need a device that fails on that host.
    private static string? Unfenceable(GateInput input, Configuration next, HostReport report)
    {
        var broken = input.Hosts.Where(one => one.Node == report.Node && CannotRun(one)).Select(one => one.Resource);
        return next.Nodes.Select(node => node.Name).FirstOrDefault(target => target != report.Node
            && next.IsFencingEnabled && !FencingDevices.Attempts(input.Cib.Configuration, target).IsEmpty
            && FencingDevices.Attempts(next, target) is var levels
            && levels.Any(level => level.Any(device => device.Id == report.Resource))
            && levels.All(level => level.Any(device => broken.Contains(device.Id))));
    }

    private static bool CannotRun(HostReport report) => report.IsError || s_cannotRun.Contains(report.Code);
}
