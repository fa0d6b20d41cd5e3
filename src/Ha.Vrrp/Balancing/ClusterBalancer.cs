using System.Threading.Channels;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Vrrp.Balancing;

/// <summary>Connects a running balancer to the cluster: it follows the committed state, and publishes its report in a
/// node attribute.</summary>
internal sealed class ClusterBalancer : IAsyncDisposable
{
    // Limits the log entries that a flapping server causes.
    private static readonly TimeSpan s_publishPause = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _end = new();
    private readonly Channel<bool> _updates = Channel.CreateBounded<bool>(1);
    private readonly AgentContext _context;
    private readonly Task _loops;
    private List<ServerStatus> _servers = [];

    public ClusterBalancer(string id, string table, AgentContext context, Func<TableName, bool> isStray)
    {
        _context = context;
        Runner = new BalancerRunner(
            table, context.Facts.Self, ServersOf, context.Time, (_, text) => context.Log($"{id}: {text}"))
        {
            Updated = () => _updates.Writer.TryWrite(true),
            IsRouted = address => BalancerSection.IsRouted(context.Committed().Configuration, address),
            Strays = new StrayTables(isStray, context.Time),
        };
        _loops = Task.WhenAll(Task.Run(Follow), Task.Run(() => Publish(BalancerReport.AttributeOf(id))));
    }

    public BalancerRunner Runner { get; }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _loops.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Runner.DisposeAsync();
    }

    private IEnumerable<ServerStatus> ServersOf(Balancer balancer)
    {
        var cib = _context.Committed();
        _servers = ClusterServerRules.Of(cib, balancer, _servers);
        return _servers.Select(status => ServerRules.WithDrain(
            status, ClusterServerRules.IsDrained(cib.Configuration, balancer.Id, status.Server.Name)));
    }

    private async Task Follow()
    {
        while (true)
        {
            _end.Token.ThrowIfCancellationRequested();
            var change = _context.Facts.NextChange(_end.Token);
            Runner.Wake();
            await change;
        }
    }

    // The runner updates its report twice a second, so a change that failed or was lost is proposed again.
    private async Task Publish(string attribute)
    {
        var facts = _context.Facts;
        while (true)
        {
            await _updates.Reader.ReadAsync(_end.Token);
            if (facts.IsActive && Runner.Report?.ToText() is { } text && facts.Attribute(facts.Self, attribute) != text)
            {
                _ = await facts.SetAttribute(attribute, text, _end.Token);
                await Task.Delay(s_publishPause, _context.Time, _end.Token);
            }
        }
    }
}
