using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Cluster;

namespace Ha.Daemon.Hosting;

/// <summary>Gives cluster-managed virtual routers access to the cluster. They can read the committed state and the
/// order in which the scheduler would promote nodes, and can commit changes to the replicated log.</summary>
internal sealed class RouterFacts : IRouterFacts, IDisposable
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    // The minimum time between two computations of the promotion order. Each needs a scheduler run, so a burst of
    // changes is handled together.
    private static readonly TimeSpan s_orderInterval = TimeSpan.FromMilliseconds(50);

    private readonly INodeGateway _node;
    private readonly Func<long> _now;
    private readonly TimeProvider _time;
    private readonly string _incarnation;
    private readonly CancellationTokenSource _end = new();
    private volatile Orders _orders = new(ValueMap<ValueList<string>>.Empty, Cib.Empty);
    private TaskCompletionSource _ordered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _taken;

    /// <summary>Starts the background task that keeps the promotion order current.</summary>
    /// <param name="node">The node.</param>
    /// <param name="now">Returns the time in Unix seconds.</param>
    /// <param name="time">The clock.</param>
    /// <param name="incarnation">The daemon's incarnation ID, used to generate unique IDs.</param>
    public RouterFacts(INodeGateway node, Func<long> now, TimeProvider time, string incarnation)
    {
        (_node, _now, _time, _incarnation) = (node, now, time, incarnation);
        _ = Task.Run(() => UpdateOrderLoop(_end.Token));
    }

    /// <inheritdoc/>
    public string Self => _node.View.Self;

    /// <inheritdoc/>
    public bool IsActive => _node.View.IsActive;

    /// <inheritdoc/>
    public bool IsQuorate => _node.View.Epoch is EpochState.Active or EpochState.Inactive { IsQuorate: true };

    /// <inheritdoc/>
    public bool IsFencingEnabled => _node.View.Cib.Configuration.IsFencingEnabled;

    /// <inheritdoc/>
    public ValueList<string> Nodes => Witnesses.OtherNodes(_node.View.Cib.Configuration)
        .Where(one => one.Kind == NodeKind.Member).Select(one => one.Name).Order(StringComparer.Ordinal).ToValueList();

    /// <inheritdoc/>
    public ValueList<string> OrderOf(string resource) => _orders.Of.GetValueOrDefault(resource);

    /// <inheritdoc/>
    public bool IsActiveHere(string resource) => HostView.IsActive(_node.View.Cib, Self, resource);

    /// <inheritdoc/>
    public bool AwaitsProbeHere(string resource) => HostView.AwaitsProbe(_node.View.Cib, Self, resource);

    /// <inheritdoc/>
    public bool IsConfigured(string resource) =>
        _node.View.Cib.Configuration.Resources.SelectMany(ResourceTree.Of).Any(one => one.Id == resource);

    /// <inheritdoc/>
    public bool IsPromotedHere(string resource) => HostView.IsPromoted(_node.View.Cib, Self, resource);

    /// <inheritdoc/>
    public string? Attribute(string node, string name) => _node.View.Cib.Status.Find(node)?.Attributes
        .SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == name).Value;

    /// <inheritdoc/>
    public Task<string> SetAttribute(string name, string? value, CancellationToken cancel) =>
        Change(new CibChange.SetAttribute(Self, name, value, IsPermanent: false, ""), cancel);

    /// <inheritdoc/>
    public Task<string> TakeRole(string resource, string reason, CancellationToken cancel)
    {
        var instance = _node.View.Cib.Status.Find(Self)?.History
            .FirstOrDefault(history => InstanceId.ResourceOf(history.ResourceId) == resource)?.ResourceId ?? resource;
        var id = $"{_incarnation[..8]}-{Interlocked.Increment(ref _taken)}";
        return Change(new CibChange.TakeRole(Self, instance, id, reason, _now()), cancel);
    }

    /// <inheritdoc/>
    public Task NextChange(CancellationToken cancel) =>
        Task.WhenAny(_node.NextChange(cancel), Volatile.Read(ref _ordered).Task);

    /// <inheritdoc/>
    public void Dispose() => _end.Cancel();

    private async Task UpdateOrderLoop(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                var change = _node.NextChange(end);
                var cib = _node.View.Cib;
                var routers = HostView.Routers(cib.Configuration);
                if (routers.Count > 0 && !ReferenceEquals(cib, _orders.Source))
                {
                    var next = PromotionOrder.Of(cib, _now(), routers);
                    var isNew = !next.Equals(_orders.Of);
                    _orders = new Orders(next, cib);
                    if (isNew)
                    {
                        Interlocked.Exchange(
                            ref _ordered, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
                            .TrySetResult();
                    }

                    await Task.Delay(s_orderInterval, _time, end);
                }

                await change;
            }
            catch (OperationCanceledException)
            {
                // Disposed; the loop exits.
            }
        }
    }

    private async Task<string> Change(CibChange change, CancellationToken cancel) =>
        await _node.Propose(change, Self, s_deadline, cancel) switch
        {
            ChangeOutcome.Ok => "",
            ChangeOutcome.Fail fail => fail.Reason,
            _ => "the CIB update timed out while waiting for the cluster's confirmation",
        };

    private sealed record Orders(ValueMap<ValueList<string>> Of, Cib Source);
}
