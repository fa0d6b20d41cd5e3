using Ha.Balancing;
using Ha.Mariadb;
using Ha.Postgres;
using Ha.Redis;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Cluster;

namespace Ha.Daemon;

/// <summary>Registry of the built-in resource agents (class <c>ha</c>). This is the only place that lists
/// them.</summary>
internal static class BuiltInAgents
{
    private static readonly BuiltInAgent[] s_all =
    [
        VipAgent.Registration,
        PostgresAgent.Registration,
        MariadbAgent.Registration,
        RedisAgent.Registration,
        VirtualRouterAgent.Registration,
        BalancerAgent.Registration,
    ];

    private static readonly AsyncLocal<BuiltInAgent?> s_testAgent = new();

    /// <summary>The agents, including one that a test has added.</summary>
    public static AgentCatalog Catalog => new(s_testAgent.Value is { } trial ? [.. s_all, trial] : s_all);

    /// <summary>Registers an extra agent for the current async flow only. Used by tests.</summary>
    internal static void RegisterForTest(BuiltInAgent trial) => s_testAgent.Value = trial;
}
