using System.Text.Json;
using System.Text.Json.Nodes;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Tests.Tidy;

namespace Ha.Tests.Released;

/// <summary>What released programs stored and said, one folder for each: `nN-log.db` is the log of one host,
/// `status.json` and `cib.xml` what `ha status --json` and `ha config export` said of it, `digests.txt` the digest of
/// the state after each entry. Nodes of that release and of this one compare these digests while a cluster is upgraded.
/// </summary>
public sealed class ReleasedLogTests : IDisposable
{
    // When the status was asked for.
    private const long Asked = 1797792609;

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-released-").FullName;

    public static TheoryData<string, string> Logs => new()
    {
        { "2ef3fd3", "n1" }, { "2ef3fd3", "n2" }, { "2ef3fd3", "n3" },
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task A_stored_log_opens_whole_and_each_entry_gives_the_state_it_gave(string release, string node)
    {
        var opened = await Open(release, node);
        var digests = File.ReadAllLines(PathOf(release, "digests.txt"));
        Assert.Equal(digests.Length, opened.Entries.Count);
        Assert.Equal(digests, States(opened).Select(CibCodec.Digest));
    }

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task Its_status_and_its_export_say_what_they_said(string release, string node)
    {
        var opened = await Open(release, node);
        var cib = States(opened).Last();
        Assert.Equal(File.ReadAllText(PathOf(release, "cib.xml")).TrimEnd(), CibXmlWriter.Write(cib).TrimEnd());

        ValueList<string> members = ["n1", "n2", "n3"];
        var view = new ReplicaView("n1", cib, new EpochState.Active(1, members, "n1"), opened.Entries.Count, members);
        var status = StatusView.Of(view, PolicyEngine.Plan(cib, Asked), Asked);
        var said = JsonNode.Parse(File.ReadAllText(PathOf(release, "status.json")));
        Assert.Equal([], Missing(said, JsonSerializer.SerializeToNode(status, ReplyJson.Default.StatusReply), "status"));
    }

    private static string PathOf(string release, string file) =>
        Path.Combine(SourceTree.Root, "tests", "Ha.Tests", "Released", release, file);

    private async Task<LogOpening.Opened> Open(string release, string node)
    {
        var path = Path.Combine(_folder, "log.db");
        File.Copy(PathOf(release, $"{node}-log.db"), path);
        using var store = new SqliteLogStore(path);
        return Assert.IsType<LogOpening.Opened>(await store.Open(default));
    }

    private static IEnumerable<Cib> States(LogOpening.Opened opened)
    {
        Assert.Null(opened.Snapshot);
        var cib = Cib.Empty;
        foreach (var entry in opened.Entries)
        {
            Assert.True(entry.TryRead(out var change, out var error), error);
            yield return cib = CibChanges.Apply(cib, change!).Cib;
        }
    }

    // What was said and is not said any more. Fields may have been added.
    private static IEnumerable<string> Missing(JsonNode? said, JsonNode? now, string place) => (said, now) switch
    {
        (JsonObject before, JsonObject after) =>
            before.SelectMany(field => Missing(field.Value, after[field.Key], $"{place}.{field.Key}")),
        (JsonArray before, JsonArray after) when before.Count == after.Count =>
            before.SelectMany((item, index) => Missing(item, after[index], $"{place}[{index}]")),
        _ => JsonNode.DeepEquals(said, now) ? [] : [$"{place}: {said?.ToJsonString()} is {now?.ToJsonString()}"],
    };
}
