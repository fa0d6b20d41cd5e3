using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Secrets;
using Ha.Tests.Database;

namespace Ha.Tests.Resources;

/// <summary>For every built-in agent: parameters that pass the check fail no operation as misconfigured, and the stop
/// succeeds whatever the parameters are. The agents are real, in a network of their own.</summary>
public sealed class AgentParameterPropertyTests
{
    private const int CasesPerAgent = 150;

    // The account and the interface do not exist, so that no start leaves a server running.
    private static readonly Dictionary<string, string[]> s_valid = new()
    {
        ["vip"] = ["ip=10.66.0.9"],
        ["postgresql"] = ["pgdata=/run/data", "user=no-such-account"],
        ["mariadb"] = ["datadir=/run/data", "user=no-such-account"],
        ["redis"] = ["datadir=/run/data", "user=no-such-account"],
        ["virtual-router"] = ["vrid=51", "interface=none0", "addresses=10.66.0.9/24"],
        ["balancer"] = ["listen=10.66.0.9:80", "servers={ a { address = 10.66.0.21 } }"],
    };

    private static readonly string[] s_values =
    [
        "", " ", "0", "1", "2", "24", "64", "-1", "255", "70000", "99999999999999999999", "1.5", "500ms", "10s", "10S", "1h",
        "true", "True", "maybe", "/run/x", "/", "x/y", "a b", "a=b", "{", "é", "10.66.0.10", "10.66.0.10/24", "10.66.0.10/33",
        "10.66.0.010", "10.66.10", "10.66.0.511", "10.66.0.10 ", "10.66.0.10:80", "10.66.0.10, 10.66.0.11", "224.0.0.1",
        "2001:db8:66::10", "2001:db8:66::10/64", "fe80::10", "fe80::10%v0", "fe80::10%none0",
    ];

    private enum Source { Own, Template, Rule, Secret }

    [Fact]
    public void Every_built_in_agent_is_covered() =>
        Assert.Equal(BuiltInAgents.Catalog.Types.Order(), s_valid.Keys.Order());

    [Fact, Requires(Need.Namespaces)]
    public Task What_passes_the_check_is_never_misconfigured() => OwnNamespace.Run(
        $"{typeof(AgentParameterPropertyTests).FullName}.{nameof(Inside_the_agents_get_random_parameters)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_the_agents_get_random_parameters()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        foreach (var agent in BuiltInAgents.Catalog.All)
        {
            var (random, accepted) = (new Random(119), 0);
            for (var count = 0; count < CasesPerAgent; count++)
            {
                accepted += await RunCase(agent, random) ? 1 : 0;
            }

            Assert.InRange(accepted, CasesPerAgent / 10, CasesPerAgent * 9 / 10);
        }

        Assert.DoesNotContain("dynamic", await OwnNamespace.Say("/usr/bin/ip", "address"), StringComparison.Ordinal);
    }

    // Returns true if the check has accepted the parameters.
    private static async Task<bool> RunCase(BuiltInAgent agent, Random random)
    {
        using var folder = new AgentFolder();
        var values = s_valid[agent.Type].Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => (Value: pair[1], From: Source.Own));
        var changeable = agent.Metadata.Parameters.Where(one => one.Name != "user").ToArray();
        foreach (var parameter in random.GetItems(changeable, random.Next(1, 3)))
        {
            string[] choices = random.Next(2) == 0 && !parameter.Words.IsEmpty ? [.. parameter.Words] : s_values;
            values[parameter.Name] = (choices[random.Next(choices.Length)], (Source)random.Next(4));
        }

        var written = values.ToValueMap(pair => pair.Key, pair => pair.Value.From != Source.Secret ? pair.Value.Value
            : $"file://{folder.Write(pair.Key, pair.Value.Value, UnixFileMode.UserRead)}");
        string Set(params Source[] sources) => string.Join(", ", written.Where(pair => sources.Contains(values[pair.Key].From))
            .Select(pair => $"{pair.Key} = \"{pair.Value}\""));
        var text = $$"""
            templates.t { agent = "ha:{{agent.Type}}", params { {{Set(Source.Template)}} } }
            resources.a { template = t, params { {{Set(Source.Own, Source.Secret)}} } }
            clones.c { of = a, meta.promotable = true }
            """ + (Set(Source.Rule) is [_, ..] ruled
            ? $"\nresources.a.params-sets.s {{ rule.expressions = [{{ attribute = site, operation = defined }}], values {{ {ruled} }} }}" : "");
        var isAccepted = !ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation).Diagnostics
            .Any(one => one.Severity == Severity.Error);

        var cib = Cib.Empty with { Configuration = ClusterFileReader.ReadText(text).Configuration! };
        using var calls = BuiltInCalls.Of([agent], ContextOf(cib, folder.Path));
        var host = new HostAgents(
            calls, calls, calls, calls, new LsbAgents("/none"), new SecretStore(folder.File("secrets"), null), new StartRecord());
        foreach (var action in (string[])["monitor", "validate-all", "start", "stop"])
        {
            var request = new AgentRequest
            {
                Agent = agent.Metadata.Agent, ResourceId = "a", Action = action, Node = "n1", Parameters = written,
                Timeout = TimeSpan.FromSeconds(action == "start" ? 1 : 20),
            };
            var result = await host.Run(request, CancellationToken.None);
            Assert.False(
                action == "stop" ? result.ExitCode != OcfExit.Ok : isAccepted && result.ExitCode == OcfExit.Misconfigured,
                $"{action}: {result}\n{text}\n{string.Join(", ", values)}");
        }

        return isAccepted;
    }

    private static AgentContext ContextOf(Cib cib, string directory) => new()
    {
        Facts = new MemoryCluster("n1").Of("n1"),
        Committed = () => cib,
        Time = TimeProvider.System,
        Log = _ => { },
        ServerEnded = _ => { },
        RingAddresses = () => [],
        Routers = new LoneRouter(),
        RunDirectory = directory,
    };

    private sealed class LoneRouter : IRouterFacts
    {
        public string Self => "n1";

        public bool IsActive => true;

        public bool IsQuorate => true;

        public bool IsFencingEnabled => true;

        public ValueList<string> Nodes => [Self];

        public ValueList<string> OrderOf(string resource) => Nodes;

        public bool IsActiveHere(string resource) => false;

        public bool AwaitsProbeHere(string resource) => false;

        public bool IsConfigured(string resource) => true;

        public bool IsPromotedHere(string resource) => false;

        public string? Attribute(string node, string name) => null;

        public Task<string> SetAttribute(string name, string? value, CancellationToken cancel) => Task.FromResult("");

        public Task<string> TakeRole(string resource, string reason, CancellationToken cancel) => Task.FromResult("");

        public Task NextChange(CancellationToken cancel) => new TaskCompletionSource().Task.WaitAsync(cancel);
    }
}
