using System.Text;
using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>An agent that cannot be run, in a whole cluster.</summary>
[Collection("one world at a time")]
public sealed class UnrunnableAgentTests
{
    private const string File = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources {
          web { agent = "ocf:lab:web", op { monitor { interval = 10s } } }
          backup { agent = "ocf:lab:backup", op { monitor { interval = 10s } } }
        }
        """;

    private readonly SimulatedCluster _cluster = new(7, ["n1", "n2", "n3"], Knobs.Default);

    [Fact]
    public void Where_it_never_started_anything_nobody_is_fenced()
    {
        foreach (var host in _cluster.Hosts)
        {
            host.AgentFaults = new AgentFaults { Unrunnable = ["backup"] };
        }

        Begin();
        _cluster.Scheduler.RunFor(TimeSpan.FromMinutes(10));
        Assert.Equal("n1 1, n2 1, n3 1", Boots());
        Assert.Equal(["web"], _cluster.Hosts.SelectMany(host => host.Truth.Running));
        Assert.Equal("", _cluster.World.Violation);
    }

    [Fact]
    public void Where_it_had_started_something_its_host_is_fenced_once_and_it_runs_elsewhere()
    {
        Begin();
        Until(() => _cluster.Hosts.Any(host => host.Truth.Running.Contains("backup")));
        var first = _cluster.Hosts.Single(host => host.Truth.Running.Contains("backup"));
        first.AgentFaults = new AgentFaults { Unrunnable = ["backup"] };
        _cluster.KillDaemon(first.Name);
        _cluster.StartDaemon(first.Name);
        _cluster.Scheduler.RunFor(TimeSpan.FromMinutes(10));
        Assert.Equal(
            string.Join(", ", _cluster.Hosts.Select(host => $"{host.Name} {(host == first ? 2 : 1)}")), Boots());
        Assert.Single(_cluster.Hosts, host => host != first && host.Truth.Running.Contains("backup"));
        Assert.Equal("", _cluster.World.Violation);
    }

    private void Begin()
    {
        foreach (var host in _cluster.Hosts.ToList())
        {
            _cluster.Boot(host.Name);
        }

        Until(() => _cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active { Members.Count: 3 } }));
        var configuration = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(File))]).Configuration!;
        _cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(configuration, "", null, ""));
    }

    private void Until(Func<bool> isSo)
    {
        var limit = _cluster.Scheduler.Now + TimeSpan.FromMinutes(5);
        while (!isSo())
        {
            Assert.True(_cluster.Scheduler.Now < limit, _cluster.Timeline.Render(["n1", "n2", "n3"], 60));
            _cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(100));
        }
    }

    private string Boots() => string.Join(", ", _cluster.Hosts.Select(host => $"{host.Name} {host.Truth.Boots}"));
}
