using Ha.Databases;
using Ha.InformationBase.Model;

namespace Ha.Postgres;

/// <summary>Tests on the primary whether its standbys accept replication connections. Each server has its own
/// pg_hba.conf, and a promoted standby that accepts none blocks all commits.</summary>
internal sealed class StandbyLogins(PostgresServer server)
{
    private const int MaxAttempts = 4;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    private readonly PeriodicCheck<ValueList<(string Node, string Problem)>> _check =
        new(server.Time, s_interval, [], PostgresServer.IsExpected);

    private List<string> _tested = [];

    /// <summary>Discards the result. Called when the role changes.</summary>
    public void Reset() => _check.Reset();

    /// <summary>Returns the streaming standbys that rejected the last test, and starts a test if one is due.</summary>
    public ValueList<(string Node, string Problem)> Poll(PostgresStatus status)
    {
        var nodes = status.Standbys.Where(one => one.State == "streaming").Select(one => one.Name)
            .Intersect(server.Facts.Cluster.Nodes).Order(StringComparer.Ordinal).ToList();

        // A test that ran while a standby restarted says nothing about it.
        if (!nodes.SequenceEqual(_tested))
        {
            _tested = nodes;
            _check.Reset();
        }

        return nodes.Count == 0 ? [] : _check
            .Poll(async () => (await Task.WhenAll(nodes.Select(Test))).Where(one => one.Problem != "").ToValueList());
    }

    // One connection can time out during a burst of load.
    private async Task<(string Node, string Problem)> Test(string node)
    {
        for (var attempt = 1; ; attempt++)
        {
            switch (await ReplicationProbe.Run(server.Remote, server.Facts.Cluster.AddressOf(node), null, default))
            {
                case ReplicationAnswer.Refused refused:
                    return (node, $"a failover to {node} could block all commits, because {node} rejects the replication user '{server.Settings.ReplicationUser}' ({refused.Text}); {refused.Fix}");
                case ReplicationAnswer.Unreachable failure when attempt == MaxAttempts:
                    return (node, $"a failover to {node} could block all commits, because this node cannot connect to its server ({failure.Text}); check its firewall and listen_addresses");
                case ReplicationAnswer.Unreachable:
                    await Task.Delay(s_retryPause, server.Time);
                    break;
                default:
                    return (node, "");
            }
        }
    }
}
