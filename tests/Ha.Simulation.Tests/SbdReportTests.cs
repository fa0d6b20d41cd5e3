using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Simulation.Tests;

/// <summary>A cluster that is fenced by fence_sbd, with nodes whose sbd daemon is not running.</summary>
[Collection("one world at a time")]
public sealed class SbdReportTests : IDisposable
{
    private const string Problem = "the sbd daemon is not running";

    private const string File = """
        fencing.sbd { agent = fence_sbd, params.devices = /dev/sdb }
        resources.files.agent = "ocf:lab:a"
        constraints.location.a { rsc = files, node = n1, score = 10 }

        """;

    private readonly Scene _scene = new(2);

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void A_node_starts_nothing_until_its_daemon_runs()
    {
        _scene.Cluster["n1"].SbdProblem = _scene.Cluster["n2"].SbdProblem = Problem;
        _scene.Apply(File);
        _scene.Stays(() => _scene.Where("files") == "");
        Assert.Equal(Cause.NodeUnfenceable, _scene.PlanOf("files").Code);

        _scene.Cluster["n2"].SbdProblem = "";
        _scene.Until(() => _scene.Where("files") == "n2");
        _scene.Cluster["n1"].SbdProblem = "";
        _scene.Until(() => _scene.Where("files") == "n1");
    }

    [Fact]
    public void Running_resources_stay_but_their_node_does_not_count_as_fenced()
    {
        _scene.Apply(File);
        _scene.Until(() => _scene.Where("files") == "n1");
        _scene.Cluster["n1"].SbdProblem = _scene.Cluster["n2"].SbdProblem = Problem;
        _scene.Stays(() => _scene.Where("files") == "n1");
        Assert.Equal(Problem, SbdReport.ProblemOf(_scene.Cib.Status.Find("n1")));

        _scene.Cluster.Network.Split([0, 1]);
        _scene.Stays(() => _scene.Where("files") == "n1" && _scene.Cluster["n2"].Truth.IsPowered);
        Assert.Contains(Problem, _scene.Cluster["n2"].View!.UnloggedFencing[^1].Error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_report_ends_when_the_device_is_removed()
    {
        _scene.Cluster["n1"].SbdProblem = Problem;
        _scene.Apply(File);
        _scene.Until(() => _scene.Where("files") == "n2");
        _scene.Apply(File + "fencing.sbd.agent = fence_lab");
        _scene.Until(() => _scene.Where("files") == "n1");
    }
}
