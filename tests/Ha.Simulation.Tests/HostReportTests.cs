using Ha.Actors.Reports;
using Ha.Health.Records;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>The path from a host's fact to the pager.</summary>
public sealed class HostReportTests : IDisposable
{
    private readonly Scene _scene = new(3, isEmbedded: true, hasPager: true);

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void A_full_disk_is_alerted_although_other_sources_hang_or_throw()
    {
        var free = 0L;
        Restart(
            new ReportSource.Observed("#hangs", _ => new TaskCompletionSource<string?>().Task),
            new ReportSource.Observed("#throws", _ => throw new IOException("unreadable")),
            HostSources.Disk("/var/lib/ha", () => Task.FromResult(free)));
        _scene.Until(() => _scene.Cluster.Pager!.Open.Any(alert => alert.Key == "disk-full/n2"));
        free = 1L << 40;
        _scene.Until(() => !_scene.Cluster.Pager!.Open.Any());
    }

    [Fact]
    public void A_removed_report_returns_without_a_new_observation()
    {
        var observations = 0;
        Restart(new ReportSource.Observed("#fact", _ => Task.FromResult<string?>($"{++observations}")));
        _scene.Until(() => Published("#fact") == "1");
        _scene.Commit(new CibChange.SetAttribute("n2", "#fact", null, IsPermanent: false, ""));
        _scene.Stays(() => observations == 1);
        Assert.Equal("1", Published("#fact"));
    }

    [Fact]
    public void The_version_is_never_published_without_the_level()
    {
        Restart([.. NodeBuild.Sources("1.2.3").Reverse()]);
        _scene.Until(() => Published(AttributeKeys.Version.Name) == "1.2.3");
        Assert.Equal($"{FeatureLevels.Current}", Published(AttributeKeys.FeatureLevel.Name));
    }

    private string? Published(string name) =>
        _scene.Cluster["n1"].View!.Cib.Status.Find("n2")!.Attributes.FindFirst(name)?.Value;

    private void Restart(params ReportSource[] sources)
    {
        _scene.Apply("fencing.power.agent = fence_lab");
        _scene.Cluster["n2"].Reports = sources;
        _scene.Cluster.Leave("n2", keepsResources: true, TimeSpan.FromSeconds(1));
    }
}
