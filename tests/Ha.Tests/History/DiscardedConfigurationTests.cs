using Ha.Actors.Replication;
using Ha.Daemon.Hosting;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.History;

/// <summary>What remains of a configuration that the cluster has lost.</summary>
public sealed class DiscardedConfigurationTests : IDisposable
{
    private const string Web = "resources.web.agent = \"systemd:web\"\n";
    private const string Mail = "resources.mail.agent = \"systemd:mail\"\n";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("ha-discarded");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData(Web + Mail, 1, true)]
    [InlineData(Web, 1, false)]
    [InlineData(Web + Mail, 0, false)]
    public async Task It_is_saved_once_if_the_log_was_discarded_and_it_differs(string file, int discards, bool isSaved)
    {
        var reports = new List<string>();
        var discarded = new DiscardedConfigurations(_directory.FullName, reports.Add);
        var (own, adopted, active) = (CibOf(file), CibOf(Web), new EpochState.Active(2, ["a", "b"], "b"));
        Task Commit(Cib before, Cib after, EpochState epoch) => discarded.OnCommitted(new CommitBatch(
            before, new ReplicaView("a", after, epoch, 9, ["a", "b"]) { DiscardedLogs = discards }, [],
            DateTimeOffset.UnixEpoch, default));

        await Commit(own, own, new EpochState.Inactive("", true, TimeSpan.Zero));
        await Commit(own, adopted, active);
        await Commit(adopted, adopted, active);

        Assert.Equal(isSaved ? 1 : 0, reports.Count);
        Assert.Equal(
            isSaved ? ["mail", "web"] : [],
            _directory.GetFiles().SelectMany(saved => CibOf(File.ReadAllText(saved.FullName)).Configuration.Resources)
                .Select(one => one.Id).Order());
    }

    private static Cib CibOf(string file) =>
        Cib.Empty with { Revision = 3, Configuration = ClusterFileReader.ReadText(file).Configuration! };
}
