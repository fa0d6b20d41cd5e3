using System.Threading.Channels;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Balancing;

/// <summary>Connects a running balancer to the cluster: it follows the committed state, and publishes its report in
/// a node attribute.</summary>
internal sealed class ClusterBalancer : IAsyncDisposable
{
    // Limits the log entries that a flapping server causes.
    private static readonly TimeSpan s_publishPause = TimeSpan.FromMilliseconds(250);

    // An operation's result does not depend on the attributes, so it waits only briefly for them.
    private static readonly TimeSpan s_attributeWait = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly Channel<bool> _updates = Channel.CreateBounded<bool>(1);
    private readonly string _id;
    private readonly AgentContext _context;
    private readonly Task _loops;
    private List<ServerStatus> _servers = [];

    public ClusterBalancer(string id, string table, AgentContext context, Func<TableName, bool> isStray)
    {
        (_id, _context) = (id, context);
        Runner = new BalancerRunner(
            table, context.Facts.Self, ServersOf, context.Time, (_, text) => context.Log($"{id}: {text}"))
        {
            Updated = _ => _updates.Writer.TryWrite(true),
            IsRouted = address => BalancerSection.IsRouted(context.Committed().Configuration, address),
            HasRepliedElsewhere = balancer => balancer.IsUdp && context.Committed().Status.Nodes
                .Any(node => node.Attributes.EffectiveValue(RepliesAttribute) == balancer.ListenText),
            Secrets = context.Secrets,
            Strays = new StrayTables(isStray, context.Time),
        };
        _loops = Task.WhenAll(Task.Run(Follow), Task.Run(Publish));
    }

    public BalancerRunner Runner { get; }

    // Every node copies this attribute, and a stop leaves it, so it outlasts a failover and a restart.
    private string RepliesAttribute => $"#replying-{_id}";

    /// <summary>Removes the report after a stop. Readers ignore that of a stopped balancer anyway.</summary>
    public Task Withdraw() => AwaitBriefly(Set(BalancerReport.AttributeOf(_id), null, CancellationToken.None));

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
    private async Task Publish()
    {
        while (true)
        {
            await _updates.Reader.ReadAsync(_end.Token);
            var isReported = await Set(BalancerReport.AttributeOf(_id), Runner.Report?.ToText(), _end.Token);
            isReported |= await Set(RepliesAttribute, Runner.ReplyingService, _end.Token);
            if (isReported)
            {
                await Task.Delay(s_publishPause, _context.Time, _end.Token);
            }
        }
    }

    // Returns true if it proposed a change.
    private async Task<bool> Set(string attribute, string? value, CancellationToken cancel)
    {
        var facts = _context.Facts;
        if (!facts.IsActive || facts.Attribute(facts.Self, attribute) == value)
        {
            return false;
        }

        _ = await facts.SetAttribute(attribute, value, cancel);
        return true;
    }

    private async Task AwaitBriefly(Task change) =>
        await change.WaitAsync(s_attributeWait, _context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
