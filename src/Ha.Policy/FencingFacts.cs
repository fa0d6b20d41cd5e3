using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>What the rules of the configuration say of fencing, beside who is fenced: which nodes may use a device, and
/// who waits in a race. Pure.</summary>
public static class FencingFacts
{
    /// <summary>Seconds in which a program that has joined gives its account.</summary>
    private const long ReportSeconds = 5;

    /// <summary>How long to wait for the account of a target that has joined since its fencing was asked for: a new
    /// program there means that what was feared is over, and the request with it.</summary>
    /// <returns>Null when there is nothing to wait for.</returns>
    public static TimeSpan? ReportDueIn(Cib cib, FencingRecord record, long now) =>
        cib.Status.Find(record.Target) is { IsMember: true, IsProcessUp: false } state
        && record.RequestedAt < state.ProcessSince
        && now - state.ProcessSince is >= 0 and < ReportSeconds and var waited
            ? TimeSpan.FromSeconds(ReportSeconds - waited) : null;

    /// <summary>The fencing devices that a node may not use: any node may use any device, unless a location constraint
    /// keeps it from there. Source: Pacemaker Explained, "Fencing Resources".</summary>
    public static ValueList<string> Forbidden(Cib cib, string node, long now)
    {
        var configuration = cib.Configuration;
        if (!configuration.Constraints.Any(constraint => constraint is LocationConstraint)
            && configuration.Property("symmetric-cluster") is not ("false" or "no" or "off"))
        {
            return [];
        }

        // Of all that runs nothing matters here.
        var run = Scheduler.View(
            cib with
            {
                Configuration = configuration with
                {
                    Resources = configuration.Resources.Where(HasDevice).ToValueList(),
                    Constraints = configuration.Constraints
                        .Where(constraint => constraint is LocationConstraint).ToValueList(),
                },
                Status = cib.Status with
                {
                    Nodes = cib.Status.Nodes.Select(state => state with { History = [] }).ToValueList(),
                },
            },
            now);
        ConstraintStages.Unpack(run);
        foreach (var location in run.Locations)
        {
            Locations.Apply(location, location.Resource);
        }

        return run.FindNode(node) is not { } known ? [] : run.All()
            .Where(resource => resource is { IsPrimitive: true, IsFencingDevice: true }
                && (!resource.Allowed.Has(known.Index) || resource.Allowed[known.Index] < 0))
            .Select(resource => resource.Source.Id)
            .Distinct(StringComparer.Ordinal)
            .ToValueList();
    }

    /// <summary>How long the fencing of a node is put off since it has more to lose than the others
    /// (priority-fencing-delay): zero for those that have less, null where nothing tells the nodes apart.</summary>
    /// <param name="cib">What was known last.</param>
    /// <param name="present">The nodes that are seen.</param>
    /// <param name="target">Who is to be fenced.</param>
    /// <param name="now">Seconds since 1970.</param>
    public static TimeSpan? PriorityDelay(Cib cib, ValueList<string> present, string target, long now)
    {
        if (cib.Configuration.Property("priority-fencing-delay") is null or "0")
        {
            return null;
        }

        var seen = cib with
        {
            Status = cib.Status with
            {
                Nodes = cib.Status.Nodes
                    .Select(state => present.Contains(state.Name)
                        ? state : state with { IsMember = false, IsProcessUp = false, Join = "down" })
                    .ToValueList(),
            },
        };
        var run = Scheduler.View(LiveInput.Of(seen, now), now);
        return run.Options.PriorityFencingDelayMs <= 0 || run.FindNode(target) is not { } node
            || run.Nodes.Where(each => !each.IsRemoteKind).Select(each => each.Priority).Distinct().Count() < 2
                ? null : TimeSpan.FromMilliseconds(FenceActions.PriorityDelayMs(run, node));
    }

    private static bool HasDevice(Resource resource) => resource switch
    {
        Primitive primitive => primitive.IsFencingDevice,
        Group group => group.Members.Any(HasDevice),
        Clone clone => HasDevice(clone.Child),
        _ => false,
    };
}
