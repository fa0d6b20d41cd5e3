using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Daemon.Events;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Tests.InformationBase;

/// <summary>The compact log entries for probes must give the same state as the plain ones.</summary>
public sealed class ProbeEntryTests
{
    private static readonly Cib s_joined = Apply(Cib.Empty, [.. Samples.Changes.Take(4)]);

    [Fact]
    public void Compact_entries_give_the_same_history_as_plain_ones()
    {
        var random = new Random(86);
        var (plain, compact) = (s_joined, s_joined);
        for (var round = 0; round < 50; round++)
        {
            var intent = RandomIntent(random, round);
            (plain, compact) = (Apply(plain, intent), Apply(compact, ProbeGroup.Compact(intent)));
            Assert.Equal(plain.Status.Nodes, compact.Status.Nodes);

            foreach (var group in intent.Operations.Select(one => ResultOf(one, random.Next(3)))
                .GroupBy(result => (result.Node, IsBatch: ResultRules.IsNotRunningProbe(result))))
            {
                plain = Apply(plain, [.. group]);
                compact = Apply(compact, group.Key.IsBatch ? [ResultRules.BatchOf([.. group])] : [.. group]);
            }

            compact = compact with { Status = compact.Status with { Sequence = plain.Status.Sequence } };
            Assert.Equal(CibCodec.Digest(plain), CibCodec.Digest(compact));
        }
    }

    [Fact]
    public void A_repeated_batch_does_not_hide_a_later_start()
    {
        var probe = Operation("alpha", "vip", "monitor", "1:1:7:x");
        var batch = ResultRules.BatchOf([ResultOf(probe, 0)]);
        var started = Apply(
            s_joined, new CibChange.RecordIntent("T1", [probe], 1000), batch,
            Samples.Intent("alpha", "vip", "start", "2:2:0:x"), Samples.Result("alpha", "vip", "start", 0, "2:2:0:x"));

        Assert.Equal(started.Status.Nodes, Apply(started, batch).Status.Nodes);
    }

    [Fact]
    public void A_probe_from_before_a_cleanup_does_not_answer_the_next_one()
    {
        var probe = Operation("alpha", "vip", "monitor", "1:1:7:x");
        var probing = Apply(
            s_joined, new CibChange.RecordIntent("T1", [probe], 1000),
            new CibChange.ForgetHistory("alpha", "vip", null), Samples.Intent("alpha", "vip", "monitor", "1:3:7:x"));

        Assert.Equal(probing.Status.Nodes, Apply(probing, ResultRules.BatchOf([ResultOf(probe, 0)])).Status.Nodes);
    }

    [Theory]
    [InlineData(1, "monitor vip on alpha failed: exit code 1")]
    [InlineData(5, null)]
    [InlineData(7, null)]
    public void A_probe_that_causes_a_recovery_is_an_event(int exitCode, string? expected)
    {
        var result = ResultRules.Record(
            Operation("alpha", "vip", "monitor", "1:1:7:x"), new(OperationStatus.Done, exitCode, "", TimeSpan.Zero),
            "alpha", isStartFailureFatal: true, now: 2000);
        var events = new EventLog();
        events.Add([new CommittedChange(1, 1, "r", "alpha", result, "")], DateTimeOffset.UnixEpoch);

        Assert.Equal(expected, events.After(0).SingleOrDefault()?.Text);
    }

    [Fact]
    public void An_intent_without_groups_has_no_field_that_older_releases_reject() => Assert.DoesNotContain(
        "Probes", System.Text.Encoding.UTF8.GetString(CibCodec.Encode(RandomIntent(new Random(1), 1))));

    [Fact]
    public void Similar_probes_take_a_third_of_the_space()
    {
        var probes = Enumerable.Range(0, 32).Select(at => Operation("alpha", $"r{at}", "monitor", $"{at}:1:7:T1"));
        var intent = new CibChange.RecordIntent("T1", [.. probes], 1000);

        Assert.InRange(CibCodec.Encode(ProbeGroup.Compact(intent)).Length, 1, CibCodec.Encode(intent).Length / 3);
    }

    private static CibChange.RecordIntent RandomIntent(Random random, int round) => new("T1", (
        from number in Enumerable.Range(0, 12)
        from node in (string[])["alpha", "beta"]
        where random.Next(3) > 0
        let task = random.Next(5) == 0 ? "start" : "monitor"
        let operation = Operation(node, $"r{number}", task, $"{number}:{round}:0:{node}")
        select operation with
        {
            Timeout = TimeSpan.FromSeconds(20 + random.Next(2)),
            Entry = operation.Entry with { Digest = $"digest{random.Next(3)}" },
        }).ToValueList(), 1000 + round);

    private static OperationIntent Operation(string node, string resource, string task, string key) => new()
    {
        Node = node,
        ResourceId = resource,
        Agent = new AgentName("ocf", "heartbeat", "Dummy"),
        Entry = new HistoryEntry
        {
            Id = $"{resource}_{task}_0", OperationKey = $"{resource}_{task}_0", Operation = task, TransitionKey = key,
        },
    };

    private static CibChange.RecordResult ResultOf(OperationIntent intent, int variant) => ResultRules.Record(
        intent,
        new AgentResult(OperationStatus.Done, variant == 2 ? 0 : 7, variant == 1 ? "no PID file" : "", new(30_000)),
        intent.Node, isStartFailureFatal: true, now: 2000);

    private static Cib Apply(Cib cib, params CibChange[] changes) => changes.Aggregate(cib, (before, change) =>
    {
        Assert.True(CibCodec.TryDecode(CibCodec.Encode(change), out CibChange? read, out var error), error);
        var applied = CibChanges.Apply(before, read!);
        Assert.Equal("", applied.Refusal);
        return applied.Cib;
    });
}
