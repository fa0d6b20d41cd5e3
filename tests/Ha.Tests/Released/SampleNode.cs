using System.Formats.Tar;
using System.IO.Compression;
using Ha.Actors.Replication;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Cgroups;
using Microsoft.AspNetCore.Http;

namespace Ha.Tests.Released;

/// <summary>A read-only node over a temporary copy of the files that a release left on one host.</summary>
internal sealed class SampleNode : INodeGateway, IDisposable
{
    public const string WebToken = "80g8h-qr3ts-ynxc6-n3rv7-vytza";

    private readonly string _root = Directory.CreateTempSubdirectory("ha-released-").FullName;
    private readonly HistoryStore _history;

    private SampleNode(string name, string release)
    {
        using var archive =
            new GZipStream(File.OpenRead(Recorded($"{name}.tar.gz", release)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _root, overwriteFiles: false);
        Settings = new NodeSettings
        {
            Name = name,
            NodesFile = PathOf("etc/ha/nodes.conf"),
            KeyFile = PathOf("etc/ha/cluster.key"),
            StateDirectory = PathOf("var/lib/ha"),
        };
        _history = new HistoryStore(
            new HistorySettings(PathOf("var/lib/ha/history.db"))
            {
                AnswerTimeout = Eventually.Limit,
                FlushInterval = TimeSpan.FromDays(1),
            },
            [], (job, _) => HistoryWriter.Run(job), _ => { });
    }

    /// <summary>When status.json was recorded.</summary>
    public static DateTimeOffset RecordedAt { get; } = new(2026, 12, 25, 18, 33, 50, TimeSpan.Zero);

    public NodeSettings Settings { get; }

    public ICommandLines Commands { get; } = new DaemonCommands();

    /// <summary>The state after the last log entry, in the membership that status.json records.</summary>
    public ReplicaView View { get; private set; } = null!;

    /// <summary>The configuration of each revision as it was applied, without later changes such as a drain.</summary>
    public List<Configuration> Applied { get; } = [];

    public List<CibChange> Changes { get; } = [];

    /// <summary>The state after each of the <see cref="Changes"/>.</summary>
    public List<Cib> States { get; } = [];

    public static string Recorded(string file, string release = "adef640") =>
        Path.Combine(Repository.Root, "tests/Ha.Tests/Released", release, file);

    public static async Task<SampleNode> Open(string name, string release = "adef640")
    {
        var node = new SampleNode(name, release);
        try
        {
            node.View = await node.ReplayLog();
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    public string PathOf(string file) => Path.Combine(_root, file);

    /// <summary>The web UI's sign-in, with this node's tokens and the clock at the time of the recording.</summary>
    public WebAuthMiddleware WebAuth()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider(RecordedAt);
        var tokens = new TokenAuth(WebTokenStore.Of(Settings.StateDirectory), time, Assert.Fail, () => View);
        return new WebAuthMiddleware(tokens, TimeProvider.System, AccessLog.None);
    }

    /// <summary>A request as the web UI sends it.</summary>
    public static DefaultHttpContext WebRequest(string method, string path, string body = "")
    {
        var context = new DefaultHttpContext();
        (context.Request.Method, context.Request.Path) = (method, path);
        context.Request.Headers["X-Ha-Page"] = "1";
        context.Request.Body = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(body));
        context.Response.Body = new MemoryStream();
        return context;
    }

    public Task<HistoryAnswer> QueryHistory(string stream, HistoryQuery query, CancellationToken cancel) =>
        _history.Read(stream, query, cancel);

    // No events are in memory, so every event comes from the stored history.
    public IReadOnlyList<EventReply> EventsAfter(long after) => [];

    public ResourceUsage? UsageOf(string resource) => null;

    public Task NextChange(CancellationToken cancel) => throw new NotSupportedException();

    public Task<ChangeOutcome> Propose(
        CibChange change, string principal, TimeSpan deadline, CancellationToken cancel) =>
        throw new NotSupportedException();

    public void Dispose()
    {
        _history.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private async Task<ReplicaView> ReplayLog()
    {
        using var store = new SqliteLogStore(PathOf("var/lib/ha/log.db"));
        var (log, damage) = ReplicaLog.Read(Assert.IsType<LogOpening.Opened>(await store.Open(default)));
        Assert.Equal("", damage);
        var cib = log.SnapshotCib;
        foreach (var entry in log.Entries)
        {
            Assert.True(entry.TryRead(out var change, out var error), error);
            cib = CibChanges.Apply(cib, change!).Cib;
            Changes.Add(change!);
            States.Add(cib);
            if (change is CibChange.SetConfiguration revision)
            {
                Applied.Add(revision.Configuration);
            }
        }

        var prefix = Settings.Name[..^1];
        ValueList<string> members = [$"{prefix}1", $"{prefix}2", $"{prefix}3"];
        var epoch = new EpochState.Active(log.Meta.LogEpoch, members, members[0]);
        return new ReplicaView(members[0], cib, epoch, log.LastIndex, members);
    }
}
