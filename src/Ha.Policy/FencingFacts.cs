using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>Pure queries about fencing that follow from the CIB: which fence devices a node may use, and how long to
/// delay a fencing request.</summary>
public static class FencingFacts
{
    /// <summary>Seconds that a daemon that has just joined is given to report its state.</summary>
    private const long ReportSeconds = 5;

    /// <summary>Returns how much longer to delay fencing a node whose daemon rejoined after the fencing was requested.
    /// The daemon gets a few seconds to report its state. If a new incarnation reports, the node's state is known again
    /// and the fencing is no longer needed.</summary>
    /// <returns>Null if there is nothing to wait for.</returns>
    public static TimeSpan? ReportDueIn(Cib cib, FencingRecord record, long now) =>
        cib.Status.Find(record.Target) is { IsMember: true, IsProcessUp: false } state
        && record.RequestedAt < state.ProcessSince
        && now - state.ProcessSince is >= 0 and < ReportSeconds and var waited
            ? TimeSpan.FromSeconds(ReportSeconds - waited) : null;

    /// <summary>Returns the fence devices that a node may not use. Any node may use any device unless a location
    /// constraint bans the device from that node. Source: Pacemaker Explained, "Fencing Resources".</summary>
    public static ValueList<string> ForbiddenDevices(Cib cib, string node, long now)
    {
        var configuration = cib.Configuration;
        if (!configuration.Constraints.Any(constraint => constraint is LocationConstraint)
            && OptionKeys.SymmetricCluster.Of(configuration))
        {
            return [];
        }

        // Only fence devices and location constraints matter here, so drop the other resources and the operation
        // history.
        var run = Scheduler.Unpack(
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

    /// <summary>Returns the priority-fencing-delay for a target: the delay if the target runs the resources with the
    /// highest total priority, otherwise zero. Returns null if the option is off or all nodes have the same
    /// priority.</summary>
    /// <param name="cib">The last known CIB.</param>
    /// <param name="present">The nodes that are currently reachable.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="now">Unix time in seconds.</param>
    public static TimeSpan? PriorityDelay(Cib cib, ValueList<string> present, string target, long now)
    {
        if (OptionKeys.PriorityFencingDelay.TextOf(cib.Configuration) is null or "0")
        {
            return null;
        }

        // Only the voters take part in a fence race.
        var workers = cib.Configuration.Nodes.Where(one => one.Votes == 0).Select(one => one.Name).ToList();
        var seen = cib with
        {
            Configuration = cib.Configuration with
            {
                Nodes = cib.Configuration.Nodes.Where(one => one.Votes > 0).ToValueList(),
            },
            Status = cib.Status with
            {
                Nodes = cib.Status.Nodes.Where(state => !workers.Contains(state.Name))
                    .Select(state => present.Contains(state.Name)
                        ? state : state with { IsMember = false, IsProcessUp = false, Join = "down" })
                    .ToValueList(),
            },
        };
        var run = Scheduler.Unpack(LiveInput.Of(seen, now), now);
        return run.Options.PriorityFencingDelayMs <= 0 || run.FindNode(target) is not { } node
            || run.Nodes.Where(each => !each.IsRemoteKind).Select(each => each.Priority).Distinct().Count() < 2
                ? null : TimeSpan.FromMilliseconds(FenceActionFactory.PriorityDelayMs(run, node));
    }

    private static bool HasDevice(Resource resource) => resource switch
    {
        Primitive primitive => primitive.IsFencingDevice,
        Group group => group.Members.Any(HasDevice),
        Clone clone => HasDevice(clone.Child),
        _ => false,
    };
}
