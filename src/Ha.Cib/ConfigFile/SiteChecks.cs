using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns if a cluster that spans several sites would not survive the loss of one. A node's site is its
/// attribute <c>site-name</c>. A node without one, such as a witness, counts as being elsewhere.</summary>
internal static class SiteChecks
{
    private const string Attribute = "site-name";

    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var sites = configuration.Nodes.Where(node => node.Attributes.EffectiveValue(Attribute) is { Length: > 0 })
            .GroupBy(node => node.Attributes.EffectiveValue(Attribute)!, StringComparer.Ordinal).ToList();
        if (sites.Count < 2)
        {
            return;
        }

        var total = configuration.Nodes.Sum(node => node.Votes);
        var origin = sites[0].First().Attributes.FindFirst(Attribute)!.Value.Origin;
        var at = new Position(origin.File ?? "", origin.Line, origin.Column);
        if (sites.Where(site => site.Sum(node => node.Votes) * 2 >= total).Select(site => site.Key).ToList()
            is [_, ..] essential)
        {
            var votes = string.Join(", ", sites.Select(site => $"{site.Key} has {site.Sum(node => node.Votes)}"));
            diagnostics.Warning(
                "HA2193", at, $"if the site {string.Join(" or ", essential)} is lost, the other nodes have no majority of the {total} votes ({votes}), so they lose quorum and no resource fails over",
                "add nodes or votes until all sites have equally many votes, and add a witness (a node that only votes) at a third site with 'ha node add NAME=ADDRESS --witness'");
        }
        else if (configuration.IsFencingEnabled && !WatchdogPromise.IsUsable(configuration))
        {
            diagnostics.Warning(
                "HA2193", at, "if a site is lost together with its fence devices, its nodes cannot be fenced, so no resource fails over",
                $"set up watchdog fencing ({WatchdogPromise.Option}), which takes over if the fence devices fail");
        }
    }
}
