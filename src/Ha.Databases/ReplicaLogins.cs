using Ha.Databases.Promotion;
using Ha.InformationBase.Model;

namespace Ha.Databases;

/// <summary>Why a connection for replication has failed.</summary>
/// <param name="Text">The error, and what to do if the server has refused the login.</param>
/// <param name="IsRefused">True if the server has answered.</param>
internal sealed record LoginFailure(string Text, bool IsRefused);

/// <summary>Tests on the primary whether its replicas accept replication connections. Each host has its own firewall
/// and access rules, and a promoted replica that accepts none blocks all commits.</summary>
internal sealed class ReplicaLogins(IDatabaseAdapter adapter, Func<Exception, bool> isExpected)
{
    private const int MaxAttempts = 4;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    private readonly InstanceFacts _facts = adapter.Server.Facts;
    private readonly PeriodicCheck<ValueList<(string Node, string Problem)>> _check =
        new(adapter.Server.Time, s_interval, [], isExpected);

    private List<string> _tested = [];

    /// <summary>Returns the replicas that failed the last test, and starts a test if one is due.</summary>
    public ValueList<(string Node, string Problem)> Poll(bool isPrimary)
    {
        var nodes = isPrimary ? _facts.Cluster.Members.Where(MayBePromoted).ToList() : [];

        // A test that ran while a replica restarted says nothing about it.
        if (!nodes.SequenceEqual(_tested))
        {
            _tested = nodes;
            _check.Reset();
        }

        return nodes.Count == 0 ? [] : _check
            .Poll(async () => (await Task.WhenAll(nodes.Select(Test))).Where(one => one.Problem != "").ToValueList());
    }

    private bool MayBePromoted(string node) => node != _facts.Cluster.Self
        && _facts.Published(node, DatabaseNames.Lag) is not null
        && _facts.ScoreOf(node) != PromotionScoreRules.Excluded;

    // One connection can time out during a burst of load, and a new replica may not have applied the new account yet.
    private async Task<(string Node, string Problem)> Test(string node)
    {
        for (var attempt = 1; await adapter.TestLogin(_facts.Cluster.AddressOf(node), []) is { } failure; attempt++)
        {
            if (attempt == MaxAttempts)
            {
                var cause = failure.IsRefused ? $"{node} {failure.Text}"
                    : $"this node cannot connect to its server ({failure.Text}); check its firewall, and the addresses on which its server listens";
                return (node, $"a failover to {node} could block all commits, because {cause}");
            }

            await Task.Delay(s_retryPause, adapter.Server.Time);
        }

        return (node, "");
    }
}
