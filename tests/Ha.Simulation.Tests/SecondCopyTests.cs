using Ha.InformationBase.Model;
using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>A copy that is started outside the cluster is stopped, and the sound one is left alone.</summary>
public sealed class SecondCopyTests : IDisposable
{
    private const string Job = ServiceScene.Application + "resources.job.agent = \"ocf:test:job\"\n";

    private readonly ServiceScene _scene = new(1, 2, Job);

    private SimulatedHost Standby => _scene.Cluster.Hosts.Single(host => host.Name != HolderOf("job"));

    private string Problems => string.Join(' ', _scene.Status.Conditions!.Select(one => one.Key));

    public void Dispose()
    {
        _scene.Dispose();
        Assert.Equal("", _scene.Cluster.World.Violation);
    }

    [Fact]
    public void A_standby_finds_the_copy_of_an_OCF_service_within_a_minute()
    {
        var standby = StartByHand(Standby, "job");
        _scene.Wait(65);
        Assert.Equal((false, 1), (standby.Truth.Running.Contains("job"), StartsOf("job")));
        Assert.Equal($"second-copy-stopped/job/{standby.Name}", Problems);
    }

    [Fact]
    public void A_copy_is_only_reported_if_the_probe_has_never_said_otherwise_for_this_definition()
    {
        var standby = StartByHand(Standby, "job");
        _scene.Apply(Job + "resources.job.meta.priority = 1");
        _scene.Wait(130);
        Assert.Contains("job", standby.Truth.Running);
        Assert.Equal($"second-copy/job/{standby.Name}", Problems);
    }

    [Theory, InlineData("app"), InlineData("job")]
    public void A_probe_that_finds_a_copy_restarts_nothing(string resource)
    {
        var standby = StartByHand(_scene.Cluster.Hosts.Single(host => host.Name != HolderOf(resource)), resource);
        _scene.Commit(new CibChange.Cleanup(resource, standby.Name, ""));
        _scene.Wait(10);
        Assert.Equal((false, 1), (standby.Truth.Running.Contains(resource), StartsOf(resource)));
    }

    private static SimulatedHost StartByHand(SimulatedHost host, string resource)
    {
        host.Truth.FalselyStopped.Add(resource);
        host.Truth.Running.Add(resource);
        return host;
    }

    private string HolderOf(string resource) => _scene.Service.Starts.Last(one => one.Resource == resource).Item2;

    private int StartsOf(string resource) => _scene.Service.Starts.Count(one => one.Resource == resource);
}
