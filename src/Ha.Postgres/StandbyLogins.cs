using Ha.Databases;
using Ha.InformationBase.Model;

namespace Ha.Postgres;

/// <summary>Tests on the primary whether its standbys accept replication connections. Each server has its own
/// pg_hba.conf, and a promoted standby that accepts none blocks all commits.</summary>
internal sealed class StandbyLogins(PostgresServer server)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    private readonly PeriodicCheck<ValueList<(string Node, string Problem)>> _check =
        new(server.Time, s_interval, [], PostgresServer.IsExpected);

    /// <summary>Discards the result. Called when the role changes.</summary>
    public void Reset() => _check.Reset();

    /// <summary>Returns the streaming standbys that rejected the last test, and starts a test if one is due.</summary>
    public ValueList<(string Node, string Problem)> Poll(PostgresStatus status)
    {
        var nodes = status.Standbys.Where(one => one.State == "streaming").Select(one => one.Name)
            .Intersect(server.Facts.Cluster.Nodes).Order(StringComparer.Ordinal).ToList();
        return nodes.Count == 0 ? [] : _check
            .Poll(async () => (await Task.WhenAll(nodes.Select(Test))).Where(one => one.Problem != "").ToValueList())
            .Where(one => nodes.Contains(one.Node)).ToValueList();
    }

    private async Task<(string Node, string Problem)> Test(string node) => (node, await ReplicationProbe.Run(
        server.Remote, server.Facts.Cluster.AddressOf(node), from: null, CancellationToken.None)
        is ReplicationAnswer.Refused refused
        ? $"a failover to {node} could block all commits, because {node} rejects the replication user '{server.Settings.ReplicationUser}' ({refused.Text}); {refused.Fix}"
        : "");
}
