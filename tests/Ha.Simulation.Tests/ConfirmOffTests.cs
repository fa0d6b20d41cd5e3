using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>When the simulator accepts <c>ha node confirm-off</c> in place of fencing (invariant S5).</summary>
[Collection("one world at a time")]
public sealed class ConfirmOffTests : IDisposable
{
    private const string File = """
        fencing.power.agent = fence_lab
        resources.server.agent = "ocf:lab:a"
        constraints.location.first { rsc = server, node = n3, score = 10 }
        """;

    private readonly Scene _scene = new(3);

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void A_true_confirmation_counts_if_the_host_boots_before_it_is_committed()
    {
        LoseServerWithoutFencing();
        Confirm();
        _scene.Cluster.Boot("n3");
        _scene.Until(() => _scene.Where("server") is "n1" or "n2");
    }

    [Fact]
    public void A_confirmation_does_not_count_if_the_host_is_on_when_it_is_submitted()
    {
        LoseServerWithoutFencing();
        _scene.Cluster.Boot("n3");
        Confirm();
        _scene.Cluster.Scheduler.RunUntil(() => _scene.Cluster.World.Violation.Length > 0, TimeSpan.FromSeconds(60));
        Assert.StartsWith("S5: server is started on ", _scene.Cluster.World.Violation, StringComparison.Ordinal);
    }

    private void LoseServerWithoutFencing()
    {
        _scene.Apply(File);
        _scene.Until(() => _scene.Where("server") == "n3");
        _scene.Cluster.FencingFaults = new FencingFaults { IsDead = true, Delay = TimeSpan.FromMinutes(10) };
        _scene.Cluster.PowerOff("n3");
        _scene.Until(() => _scene.Cluster["n1"].View is { IsActive: true, Cib.Status.Fencing.Count: > 0 });
    }

    private void Confirm() =>
        _scene.Cluster.Propose("n1", "confirm", new CibChange.ConfirmOff("n3", "alice", "", _scene.Now));
}
