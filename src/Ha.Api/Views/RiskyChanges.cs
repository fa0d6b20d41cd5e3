using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Finds the changes that the cluster could carry out, but that would probably harm a service now.</summary>
internal static class RiskyChanges
{
    private static readonly string[] s_exclusiveParameters = ["ip", "directory", "device"];

    /// <summary>Returns why a change should wait, or null.</summary>
    public static string? Why(Cib cib, CibChange change, long now) => change switch
    {
        CibChange.RequestMove or CibChange.SetAttribute { Name: "standby", Value: not null } =>
            WhyNotReady(cib, change, now),
        CibChange.SetMeta { Name: "maintenance", Value: null } => WhyFenced(cib, change, now),
        CibChange.SetConfiguration set => WhyNotHandedOver(cib, set.Configuration, now),
        _ => null,
    };

    // A move to a named node is how an administrator tests a repair that only running the service can show.
    private static string? WhyNotReady(Cib cib, CibChange change, long now) =>
        !cib.Status.Nodes.Any(node => ResourceReadiness.Report.Of(node)?.Values.Any(one => one.IsNotReady) == true)
            ? null : (
            from resource in PolicyEngine.Plan(CibChanges.Apply(cib, change).Cib, now).Resources
            where resource is { IsCloned: false, ActiveOn: [var old], AssignedTo: { } to } && old != to
            from id in (ServiceSet.Of(cib.Configuration, resource.Id)?.Balancers ?? []).Select(one => one.Id)
                .Append(resource.Id)
            let obstacle = Obstacle.OfReadiness(cib, resource.AssignedTo!, id)
            where obstacle is not null && !ResourceReadiness.Of(cib.Status.Find(resource.ActiveOn[0]), id).MustLeave
                && !(obstacle.NeedsCleanup && change is CibChange.RequestMove { ToNode: not null })
            select $"{resource.Id} would move to {obstacle.Node}, but {obstacle.Text}").FirstOrDefault();

    private static string? WhyFenced(Cib cib, CibChange change, long now)
    {
        IEnumerable<string> Unclean(Cib state) =>
            PolicyEngine.Plan(state, now).Nodes.Where(node => node.IsUnclean).Select(node => node.Name);
        return Unclean(CibChanges.Apply(cib, change).Cib).Except(Unclean(cib)).FirstOrDefault() is { } node
            ? $"{node} would be fenced, because ha is stopped there while resources still run. Start ha on {node} first" : null;
    }

    // An address can have a prefix length or several spellings, and a directory a trailing slash.
    private static IEnumerable<(string Name, string Value)> HeldBy(Primitive primitive) =>
        from pair in primitive.Parameters.EffectiveValues()
        where s_exclusiveParameters.Contains(pair.Key)
        let address = pair.Key == "ip" ? VirtualAddresses.In(pair.Value).FirstOrDefault() : null
        select (pair.Key, address?.ToString() ?? Path.TrimEndingDirectorySeparator(pair.Value));

    // The new resource would be probed before the old one has stopped, and would take the old one's state for its own.
    // A pure rename is recognized as such.
    private static string? WhyNotHandedOver(Cib cib, Configuration next, long now)
    {
        static List<Primitive> Only(Configuration one, Configuration other) =>
            [.. ServiceSet.AllOf(one).SelectMany(set => set.Members)
                .Where(member => ServiceSet.Of(other, member.Id) is null)];
        var added = Only(next, cib.Configuration)
            .SelectMany(HeldBy, (one, held) => (Resource: one, Held: held))
            .ToLookup(one => one.Held, one => one.Resource);
        return (
            from old in Only(cib.Configuration, next)
            let values = old.Parameters.EffectiveValues()
            from pair in HeldBy(old)
            from heir in added[pair]
            where (heir.Agent, heir.Parameters.EffectiveValues()) != (old.Agent, values)
            from node in cib.Status.Nodes
            where ActivityChecks.On(node, old.Id) == Activity.Started
            let wait = node.ProcessSince + PolicyEngine.DaemonGraceSeconds - now
            let isPaused = MaintenanceRules.IsUnmanaged(cib, old.Id, node.Name)
            where isPaused || wait > 0
            select $"{heir.Id} would take over {pair.Value} while {old.Id} still runs on {node.Name}, because " + (isPaused
                ? "maintenance mode prevents its stop. End maintenance mode first, or apply only the rename now"
                : $"ha has only just started there. Try again in {wait} s")).FirstOrDefault();
    }
}
