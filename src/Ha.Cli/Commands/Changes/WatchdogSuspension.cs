using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>Waits until the nodes that have entered maintenance mode have suspended watchdog fencing. Each needs a
/// commit of its own for that, and resets if it loses the network first.</summary>
internal static class WatchdogSuspension
{
    private const int MaxPolls = 100;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns at once unless the committed change affects such a node. Warns if a node is too slow.</summary>
    public static async Task Await(
        Invocation call, NodeClient client, Cib before, CibChange change, CancellationToken cancel)
    {
        if (change is not (CibChange.SetProperty { Name: MaintenanceRules.Option }
            or CibChange.SetAttribute { Name: AttributeName.Maintenance }))
        {
            return;
        }

        var armed = Armed(CibChanges.Apply(before, change).Cib);
        for (var polls = 0; armed.Count > 0 && polls < MaxPolls; polls++)
        {
            await Task.Delay(s_pollInterval, TimeProvider.System, cancel);
            armed = (await client.ReadCib(cancel)).Cib is { } cib ? Armed(cib) : armed;
        }

        if (armed.Count > 0)
        {
            call.Note($"Warning: Maintenance mode has not yet suspended watchdog fencing on {string.Join(", ", armed)}. For now, the watchdog still reboots these hosts if they lose contact with the cluster.");
        }
    }

    private static List<string> Armed(Cib cib) =>
    [
        .. cib.Status.Nodes.Where(node => node.IsProcessUp == true && WatchdogPromise.Of(node) is not null
            && MaintenanceRules.IsNodeInMaintenance(cib, node.Name)).Select(node => node.Name),
    ];
}
