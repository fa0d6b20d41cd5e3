using Ha.Mariadb;
using Ha.Postgres;
using Ha.Redis;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Cluster;

namespace Ha.Node;

/// <summary>The agents of class ha: the one place that names them.</summary>
internal static class BuiltInAgents
{
    private static readonly BuiltInAgent[] s_all =
    [
        VipAgent.Registration,
        PostgresAgent.Registration,
        MariadbAgent.Registration,
        RedisAgent.Registration,
        VirtualRouterAgent.Registration,
    ];

    private static readonly AsyncLocal<BuiltInAgent?> s_trial = new();

    /// <summary>The agents, including one that a test has added.</summary>
    public static AgentCatalog Catalog => new(s_trial.Value is { } trial ? [.. s_all, trial] : s_all);

    /// <summary>Adds one for all that its caller calls from now on: how a test has an agent of its own.</summary>
    internal static void Try(BuiltInAgent trial) => s_trial.Value = trial;
}
