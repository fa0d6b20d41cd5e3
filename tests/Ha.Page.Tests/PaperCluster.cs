using System.Text;
using Ha.Actors.Replication;
using Ha.Actors.Transition;
using Ha.Cli;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Api;
using Ha.Daemon.Events;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Page.Tests;

/// <summary>A cluster that plans as a real one does, and whose agents do on paper whatever they are told: behind a
/// node's real interface.</summary>
internal sealed class PaperCluster : INodeGateway, IAsyncDisposable
{
    private const int NotRunning = 7;

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-page-").FullName;
    private readonly EventLog _events = new();
    private readonly ChangeJournal _steps = new();
    private readonly RevisionLog _revisions = new();
    private readonly Lock _gate = new();
    private RunningTransition _memory = RunningTransition.None;
    private ApiServer? _server;
    private TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _index = 1;
    private long _epoch;

    private PaperCluster(DateTimeOffset from) => Now = from;

    public ICommandLines Commands { get; } = new DaemonCommands();

    public ReplicaView View { get; private set; } = new("", Cib.Empty, new EpochState.Active(1, [""], ""), 0, []);

    /// <summary>The cluster's time; it goes on with what happens.</summary>
    public DateTimeOffset Now { get; private set; }

    public long HostOffsetSeconds { get; set; }

    public string Socket => Path.Combine(_folder, "api.sock");

    public string Folder => _folder;

    /// <summary>What the interface answers with, for those who serve it otherwise.</summary>
    public ApiRoutes Routes { get; private set; } = null!;

    /// <summary>Operations that fail: "start web beta".</summary>
    public HashSet<string> Failing { get; } = new(StringComparer.Ordinal);

    /// <summary>The exit reason of those operations.</summary>
    public string Failure { get; set; } = "port 80 is taken by another program";

    /// <summary>A cluster of a file, with everything started.</summary>
    public static async Task<PaperCluster> Start(string configuration, TimeSpan? ago = null)
    {
        var file = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(configuration))]);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        var cluster = new PaperCluster(TimeProvider.System.GetUtcNow() - (ago ?? TimeSpan.FromMinutes(5)));
        var names = file.Configuration.Nodes.Select(node => node.Name).ToList();
        cluster.Form(names);
        cluster.Commit(new CibChange.SetConfiguration(file.Configuration, configuration, null, ""), "root");
        cluster.Settle();
        cluster.Routes = new ApiRoutes(cluster);
        cluster._server = await ApiServer.Start(
            cluster.Socket, cluster.Routes, SocketAuthorizer.OfHost(), CancellationToken.None);
        return cluster;
    }

    /// <summary>These nodes go on together; others are lost.</summary>
    public void Form(IReadOnlyList<string> names)
    {
        _epoch++;
        var members = names.ToValueList();
        View = View with
        {
            Self = names[0],
            Epoch = new EpochState.Active(_epoch, members, names[0]),
            LinkMembers = members,
        };
        Commit(
            new CibChange.StartEpoch(
                _epoch, names.Select(name => new EpochMember(name, $"i-{name}")).ToValueList(), members, names[0], [], Seconds),
            names[0]);
        foreach (var name in names.Where(name => View.Cib.Status.Find(name) is not { Join: "member" }))
        {
            Commit(new CibChange.ReportNode(name, $"i-{name}", [], 0, Seconds), name);
        }
    }

    /// <summary>Leaves this node alone in a cluster of two, after its attempt to fence the other has failed.</summary>
    public void FailToFence(string peer, string error) => View = View with
    {
        Epoch = new EpochState.Inactive(
            $"{peer} is unreachable and must be fenced before its resources can fail over.", IsQuorate: true, TimeSpan.Zero),
        LinkMembers = [View.Self],
        UnloggedFencing =
        [
            new FencingRecord
            {
                Id = "attempt", Target = peer, Action = "reboot", State = FencingState.Failed, Error = error,
                Executor = View.Self, RequestedAt = Seconds, CompletedAt = Seconds + 5,
            },
        ],
    };

    /// <summary>Commits a change; what follows from it is for <see cref="Settle"/>.</summary>
    public void Commit(CibChange change, string principal)
    {
        lock (_gate)
        {
            var before = View.Cib.Status;
            var applied = CibChanges.Apply(View.Cib, change);
            Assert.False(applied.IsRefused, applied.Refusal);
            _index++;
            _memory = _memory.Observe(change, applied.Cib.Status.Sequence, isRefused: false);
            View = View with { Cib = applied.Cib, CommitIndex = _index };
            ValueList<CommittedChange> committed = [new CommittedChange(_epoch, _index, $"p{_index}", principal, change, "")];
            _events.Add(committed, Now, before);
            _steps.Add(View, committed, Now);
            _revisions.Add(View, committed, Now);
        }

        Interlocked.Exchange(ref _moved, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            .TrySetResult();
    }

    /// <summary>Does what the plan says until nothing is left of it.</summary>
    /// <param name="steps">So many plans at most.</param>
    public void Settle(int steps = 60)
    {
        for (var step = 0; step < steps; step++)
        {
            var plan = PolicyEngine.Plan(View.Cib, Seconds);
            var changes =
                TransitionMachine.Next(_ => plan, View.Cib, $"T{_index}", _index, View.Self, Seconds, ref _memory);
            if (changes.IsEmpty)
            {
                return;
            }

            foreach (var change in changes)
            {
                Commit(change, View.Self);
            }

            foreach (var change in changes.SelectMany(EndsOf))
            {
                Now += TimeSpan.FromMilliseconds(40);
                Commit(change, View.Self);
            }
        }
    }

    /// <summary>Applies a file, as another admin would.</summary>
    public void Apply(string text)
    {
        var file = ClusterFileReader.ReadText(text);
        Commit(new CibChange.SetConfiguration(file.Configuration!, text, null, ""), "ana");
        Settle();
    }

    /// <summary>Creates a token for the web UI.</summary>
    public async Task<string> Token(string name, string role) =>
        (await Run("token", "add", name, "--role", role, "--state", Folder)).Out.Trim();

    /// <summary>Nothing happens for a while.</summary>
    public void Pass(TimeSpan time) => Now += time;

    /// <summary>Runs a command against the node.</summary>
    public async Task<(int Code, string Out, string Error)> Run(params string[] words)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await CommandTree.Run([.. words, "--socket", Socket], output, error);
        return (code, output.ToString(), error.ToString());
    }

    public Task NextChange(CancellationToken cancel) => _moved.Task.WaitAsync(cancel);

    public Task<ChangeOutcome> Propose(CibChange change, string principal, TimeSpan deadline, CancellationToken cancel)
    {
        Now = TimeProvider.System.GetUtcNow();
        if (change is CibChange.ConfirmOff && !View.IsActive)
        {
            View = View with { UnloggedFencing = [] };
            Form([View.Self]);
        }

        Commit(change, principal);
        Settle();
        return Task.FromResult<ChangeOutcome>(new ChangeOutcome.Ok(_epoch, _index));
    }

    public ResourceUsage? UsageOf(string resource) => null;

    public IReadOnlyList<EventReply> EventsAfter(long after) => _events.After(after);

    public Task<HistoryAnswer> QueryHistory(string stream, HistoryQuery query, CancellationToken cancel)
    {
        IEnumerable<HistoryItem> all = stream == HistoryStreams.Steps ? _steps.After(-1) : [];
        var found = new HistoryAnswer(
            [
                .. all.Where(item => item.Number > query.Above && item.Number < query.Below && item.At >= query.Since
                    && query.IsWanted(item)).TakeLast(query.Max),
            ],
            "");
        return Task.FromResult(stream == HistoryStreams.Revisions ? _revisions.With(new HistoryAnswer([], ""), query) : found);
    }

    public async ValueTask DisposeAsync()
    {
        await Leave();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The node's program ends.</summary>
    public async Task Leave()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
        {
            await server.DisposeAsync();
        }
    }

    /// <summary>And comes back.</summary>
    public async Task Return() => _server = await ApiServer.Start(
        Socket, Routes, SocketAuthorizer.OfHost(), CancellationToken.None);

    private long Seconds => Now.ToUnixTimeSeconds();

    private IEnumerable<CibChange> EndsOf(CibChange change) => change switch
    {
        CibChange.RequestFencing { Record: var record } =>
            [new CibChange.RecordFencing(record.Id, FencingState.Succeeded, "power", "", Seconds)],
        CibChange.RecordIntent { Operations: var operations } => operations.Select(EndOf),
        _ => [],
    };

    private CibChange.RecordResult EndOf(OperationIntent operation)
    {
        var isFailing = Failing.Contains($"{operation.Entry.Operation} {operation.ResourceId} {operation.Node}");
        var isProbe = operation.Entry is { Operation: "monitor", Interval.Ticks: 0 };
        var entry = operation.Entry with
        {
            Status = OperationStatus.Done,
            ExitCode = isFailing ? 1 : isProbe ? NotRunning : operation.Entry.ExpectedExitCode,
            ExitReason = isFailing ? Failure : "",
            LastChange = Seconds,
            ExecTimeMs = 40,
        };
        return new CibChange.RecordResult(
            operation.Node, operation.ResourceId, operation.Agent, entry,
            isFailing ? new OperationFailure(IsFatal: entry.Operation == "start") : null, Seconds);
    }
}
