using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Decides which stops wait for the probes of removed resources. A removed resource that is found running must
/// stop before those that it depended on; see <see cref="RemovalOrders"/>.</summary>
internal sealed class RemovedProbes(PolicyRun run, Status status)
{
    // For each node, the removed resources that it is probing, and all that they depended on.
    private readonly Dictionary<string, HashSet<string>> _needed = new(StringComparer.Ordinal);

    private ILookup<string, string> Dependencies =>
        field ??= FormerOrders.Read(status).ToLookup(pair => pair.Then, pair => pair.First, StringComparer.Ordinal);

    public void Add(NodeState node, string removed)
    {
        if (!_needed.TryGetValue(node.Name, out var needed))
        {
            _needed[node.Name] = needed = new HashSet<string>(StringComparer.Ordinal);
        }

        var open = new Queue<string>([InstanceId.ResourceOf(removed)]);
        while (open.TryDequeue(out var id))
        {
            foreach (var dependency in needed.Add(id) ? Dependencies[id] : [])
            {
                open.Enqueue(dependency);
            }
        }

        if (run.Now < OrdersKnownAt(node))
        {
            run.Recheck(OrdersKnownAt(node), "probes of removed resources");
        }
    }

    public bool DelayStop(PolicyResource resource, PolicyNode node) => _needed.TryGetValue(node.Name, out var needed)
        && (resource.IsRemoved || needed.Contains(InstanceId.ResourceOf(resource.HistoryId))
            || run.Now < OrdersKnownAt(node.State!));

    // A daemon that has just started may not have restored its attribute with the former orders yet.
    private static long OrdersKnownAt(NodeState node) => node.ProcessSince + LiveInput.DaemonGraceSeconds;
}
