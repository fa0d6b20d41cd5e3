using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Health;

/// <summary>A healthy cluster of three nodes whose status n1 reports. Its group runs on n2.</summary>
internal sealed class HealthWorld
{
    /// <summary>Removes n3.</summary>
    public const string Pair = "nodes = null, nodes { n1.id = 1, n2.id = 2 }, fencing.power.targets = [n1, n2]\n";

    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1, addresses = [10.0.0.1] }, n2 { id = 2, addresses = [10.0.0.2] } }
        nodes { n3 { id = 3, addresses = [10.0.0.3] } }
        fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
        resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
        resources.web { agent = "ocf:lab:web", op.monitor.interval = 10s }
        groups.www.members = [vip, web]
        constraints.location.home { rsc = www, node = n2, score = 50 }
        alerts.log.path = "ha:journal"

        """;

    private readonly PolicyWorld _world = new(0);

    public HealthWorld(string more = "")
    {
        Configure(more);
        Do($"join {string.Join(' ', Cib.Configuration.Nodes.Select(node => node.Name))}; settle");
    }

    public Cib Cib => _world.Cib;

    public long Now => _world.Now;

    public bool HasQuorum { get; set; } = true;

    public ValueList<PeerProblem> PeerProblems { get; set; }

    public Plan Plan => PolicyEngine.Plan(Cib, Now);

    public StatusReply Status => StatusView.Of(View, Plan, Now);

    public ReplicaView View
    {
        get
        {
            var members = Cib.Status.Nodes.Select(node => node.Name).Where(_world.IsMember).ToValueList();
            EpochState epoch = HasQuorum
                ? new EpochState.Active(1, members, "n1") : new EpochState.Inactive("No quorum.", false, TimeSpan.Zero);
            return new ReplicaView("n1", Cib, epoch, 9, HasQuorum ? members : ["n1"]) { PeerProblems = PeerProblems };
        }
    }

    public void Configure(string more)
    {
        var agents = more.Contains("balancers", StringComparison.Ordinal) ? BuiltInAgents.Catalog.Validation : null;
        var file = ClusterFileReader.ReadText(Base + more, agents: agents);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        Apply(new CibChange.SetConfiguration(file.Configuration, "", null, ""));
    }

    /// <summary>Runs commands of <see cref="PolicyWorld"/>, separated by semicolons.</summary>
    public void Do(string commands) => Array.ForEach(commands.Split("; "), command => _world.Do(command, ""));

    public void Apply(CibChange change) => Assert.Equal("ok", _world.Apply(change));

    public void Set(string option, string? value) => Apply(new CibChange.SetProperty(option, value, ""));
}
