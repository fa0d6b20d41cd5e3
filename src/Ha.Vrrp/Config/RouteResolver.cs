using Ha.Resources.Agents;
using Ha.Vrrp.Config.Routes;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>Parses a virtual router's routes and policy routing rules, and validates them against this host.</summary>
internal sealed class RouteResolver
{
    // Automatic rule priorities count down from here, as in keepalived: after typical manual rules, and before the
    // kernel's main and default rules.
    private const uint FirstAutoPriority = 16384;

    private readonly List<(VrrpAddressText Text, Route Route)> _routes = [];
    private readonly List<(VrrpAddressText Text, RoutingRule Rule)> _rules = [];

    /// <summary>Parses the routes and rules.</summary>
    /// <param name="router">The router's configuration.</param>
    /// <param name="errors">Receives a message for each entry that cannot be parsed.</param>
    public RouteResolver(VrrpRouter router, List<string> errors)
    {
        foreach (var text in router.Routes)
        {
            var (route, problem) = RouteText.Read(text.Text);
            if (route is null)
            {
                errors.Add($"{text.Origin}: the route '{SafeText.Of(text.Text)}' is invalid: {SafeText.Of(problem)}");
                continue;
            }

            _routes.Add((text, route));
        }

        foreach (var text in router.Rules)
        {
            var (rule, problem) = RuleText.Read(text.Text);
            if (rule is null)
            {
                errors.Add($"{text.Origin}: the routing policy rule '{SafeText.Of(text.Text)}' is invalid: {SafeText.Of(problem)}");
                continue;
            }

            _rules.Add((text, rule));
        }
    }

    /// <summary>Returns the settings with the routes and rules of the same address family added. If the router has
    /// addresses of only one family (<paramref name="isAlone"/>), all routes and rules are added.</summary>
    public VirtualRouterSettings AddTo(VirtualRouterSettings settings, bool isAlone)
    {
        var routes = _routes.Where(item => isAlone || IsIpv6(item.Route) == settings.IsIpv6).ToList();
        var rules = _rules.Where(item => isAlone || item.Rule.IsIpv6 == settings.IsIpv6).ToList();
        return settings with
        {
            Routes = [.. routes.Select(item => item.Route)],
            Rules = [.. rules.Select(item => item.Rule)],
            RouteTexts = [.. routes.Select(item => item.Text.Text), .. rules.Select(item => item.Text.Text)],
        };
    }

    /// <summary>Reports each routing table (in <paramref name="errors"/>) and interface (in
    /// <paramref name="missing"/>) that the routes and rules name but this host does not have.</summary>
    public static void Check(
        ResolvedRouter resolved, Func<string, bool> hasInterface, List<string> missing, List<string> errors)
    {
        var (router, settings) = (resolved.Source, resolved.Settings);
        var tables = settings.Routes.Select(route => (route.Table, Place: router.PlaceOf("routes")))
            .Concat(settings.Rules.Select(rule => (rule.Table, Place: router.PlaceOf("rules"))));
        foreach (var (table, place) in tables.Distinct()
            .Where(item => item.Table.Length > 0 && RouteTables.NumberOf(item.Table) == 0))
        {
            errors.Add($"{place}: unknown routing table '{SafeText.Of(table)}'; use its number, or define the name in /etc/iproute2/rt_tables");
        }

        foreach (var name in settings.Routes.SelectMany(route => route.Hops).Select(hop => hop.Device)
            .Distinct(StringComparer.Ordinal).Where(name => name.Length > 0 && !hasInterface(name)))
        {
            missing.Add($"{router.PlaceOf("routes")}: interface {SafeText.Of(name)} does not exist on this host; run 'ip link' to list the interfaces");
        }
    }

    /// <summary>Assigns a unique priority to each rule that has none.</summary>
    public static IReadOnlyList<ResolvedRouter> AssignRulePriorities(IReadOnlyList<ResolvedRouter> routers)
    {
        var next = new Dictionary<bool, uint> { [false] = FirstAutoPriority, [true] = FirstAutoPriority };
        return
        [
            .. routers.Select(plan => plan.Settings.Rules.Count == 0 ? plan : plan with
            {
                Settings = plan.Settings with
                {
                    Rules =
                    [
                        .. plan.Settings.Rules.Select(rule =>
                            rule.Priority is null ? rule with { Priority = next[rule.IsIpv6]-- } : rule),
                    ],
                },
            }),
        ];
    }

    private static bool IsIpv6(Route route) => route.To.Address.GetAddressBytes().Length == 16;
}
