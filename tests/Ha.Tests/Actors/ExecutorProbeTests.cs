using System.Threading.Channels;
using Akka.Actor;
using Akka.TestKit;
using Ha.Actors;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Actors;

public sealed class ExecutorProbeTests : PatientTestKit, IResourceAgents
{
    private readonly Channel<AgentRequest> _begun = Channel.CreateUnbounded<AgentRequest>();
    private readonly TaskCompletionSource<AgentResult> _probeResult = new();

    [Theory, InlineData(1, 4), InlineData(2, 8), InlineData(64, 32)]
    public async Task Probes_are_limited_delay_no_start_or_recovery_and_share_log_entries(int cores, int limit)
    {
        var replica = CreateTestProbe();
        var config = new ReplicaConfig("n1", "x", "cluster", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), 0);
        var ports = new NodePorts(config, new NoLink(), new EmptyStore(), this, new NoAgents())
        {
            Watcher = TestActor, Random = new Random(1), Fail = _ => { }, MayBatchProbes = _ => true, Cores = cores,
        };
        var executor = Sys.ActorOf(Props.Create(() => new ExecutorActor(replica.Ref, ports)));
        replica.ExpectMsg<ReplicaMessage.Subscribe>();
        var intents = Enumerable.Range(0, 100).Select(at => Samples.Intent("n1", $"r{at}", "monitor", $"{at}:1:7:x"))
            .Append(Samples.Intent("n1", "vip", "start", "100:1:0:x"));
        var view = new ReplicaView("n1", Cib.Empty, new EpochState.Active(3, ["n1"], "n1"), 101, ["n1"]);
        executor.Tell(new ReplicaEvent.StateChanged(
            view, [.. intents.Select((intent, at) => new CommittedChange(3, at + 1, $"c{at}", "n1", intent, ""))]));

        var report = Assert.IsType<CibChange.ReportNode>(replica.ExpectMsg<ReplicaMessage.Propose>().Change);
        Assert.Equal(101, report.RunningOperations.Count);
        var started = Assert.IsType<CibChange.RecordResult>(replica.ExpectMsg<ReplicaMessage.Propose>().Change);
        Assert.Equal("vip", started.ResourceId);
        for (var count = 0; count < limit; count++)
        {
            await _begun.Reader.ReadAsync();
        }

        Assert.Equal(0, _begun.Reader.Count);

        var failure = Samples.Result("n2", "r99", "monitor", 7, "1:1:0:x", new OperationFailure(false), 1000);
        executor.Tell(new ReplicaEvent.StateChanged(view, [new CommittedChange(3, 102, "f", "n2", failure, "")]));
        Assert.Equal("r99", (await _begun.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1))).ResourceId);

        _probeResult.SetResult(new AgentResult(OperationStatus.Done, OcfExit.NotRunning, "", TimeSpan.Zero));
        var batches = new List<CibChange.RecordNotRunning>();
        while (batches.Sum(batch => batch.Probes.Count) < 100)
        {
            batches.Add(Assert.IsType<CibChange.RecordNotRunning>(replica.ExpectMsg<ReplicaMessage.Propose>().Change));
        }

        Assert.Equal(100, batches.SelectMany(batch => batch.Probes).DistinctBy(probe => probe.ResourceId).Count());
        Assert.InRange(batches.Count, 1, 50);
    }

    Task<AgentResult> IResourceAgents.Run(AgentRequest request, CancellationToken cancel) =>
        request.Action == "monitor" && _begun.Writer.TryWrite(request)
            ? _probeResult.Task : Task.FromResult(new AgentResult(OperationStatus.Done, 0, "", TimeSpan.Zero));
}
