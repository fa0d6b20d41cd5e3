using Ha.Api.Replies;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Api.Gate;

/// <summary>Decides what each host's finding about a new configuration means for the change.</summary>
internal static class HostRule
{
    /// <summary>A host that activates the cluster's storage, and DRBD that can promote outdated data.</summary>
    public static IReadOnlyList<string> DangersToData { get; } = ["HA2194", "HA2195"];

    // The host lacks an agent, a secret, a server, its data, a program or a network, so a start would fail.
    private static readonly string[] s_cannotRun =
        ["HA2120", "HA2128", "HA2140", "HA2144", "HA2172", "HA2174", "HA2182", "HA2186", "HA2198", "HA2252"];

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
        _ when DangersToData.Contains(report.Code) => GateText.Danger(report.Code, at, report.Text, report.Fix),
        { Code: "HA2242" or "HA2243" } when StoreInUse.Of(input.Cib.Configuration) is not null =>
            new(report.Code, FindingReply.Yes, $"The new witness-store does not work, and would replace one that does: {report.Text.TrimEnd('.')}.")
            {
                Fix = "Correct the URL, or add --yes to apply it anyway.",
            },
        _ when (report.IsError || s_cannotRun.Contains(report.Code)) && RunningOn(input, next, report) is { } running =>
            GateText.Danger(
                report.Code, at, $"{running} runs on {report.Node}, and could not continue there: {report.Text}", report.Fix),
        _ => GateText.Of(report.Code, FindingReply.None, at, report.Text, report.Fix),
    };

    // Returns a resource on that host which needs the one in the report.
    private static string? RunningOn(GateInput input, Configuration next, HostReport report)
    {
        var (node, service) = (input.Cib.Status.Find(report.Node), ServiceSet.Of(next, report.Resource));
        return service?.Members.Select(one => one.Id)
                .FirstOrDefault(id => ActivityChecks.On(node, id) is Activity.Started or Activity.Promoted)
            ?? service?.Followed.FirstOrDefault(id => ActivityChecks.On(node, id) == Activity.Promoted);
    }
}
