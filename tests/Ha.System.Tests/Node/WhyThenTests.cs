using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>`ha why NAME --at TIME`: the past is explained as the present is.</summary>
public sealed class WhyThenTests : IAsyncLifetime
{
    private static readonly DateTimeOffset s_three = new(2026, 2, 28, 3, 0, 0, TimeSpan.Zero);

    private readonly ChangeJournal _steps = new();
    private TestNode _node = null!;
    private Cib _cib = Cib.Empty;
    private long _index = 10;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        _cib = _node.View.Cib;
        _steps.Add(View(), [], s_three);
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    [Theory]
    [InlineData("2026-02-28T03:05", false)]
    [InlineData("2026-02-28 03:10:00", true)]
    [InlineData("2026-02-28T03:09:59.5Z", false)]
    [InlineData("2026-02-28T04:15+01:00", true)]
    [InlineData("2026-02-28T03:20", false)]
    public async Task The_plan_of_then_says_it(string at, bool isSo)
    {
        Commit(new CibChange.SetMeta("a", "target-role", "Stopped", ""), s_three.AddMinutes(10));
        Commit(new CibChange.SetMeta("a", "target-role", null, ""), s_three.AddMinutes(20));
        Keep();
        var (code, text, error) = await CommandLine.Run(_node, "why", "a", "--at", at);
        Assert.True(code == ExitCode.Ok, error);
        Assert.Matches(@"^At 2026-02-28T03:\d\d:\d\d\.\d{3}Z: ", text);
        Assert.True(isSo == text.Contains("target-role is Stopped", StringComparison.Ordinal), text);
        Assert.DoesNotContain("ha start a", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_that_is_dated_late_hides_none_of_those_after_it()
    {
        // As a host reads them that was away: the first one does not say when it was made.
        Commit(new CibChange.SetMeta("b", "target-role", "Stopped", ""), s_three.AddMinutes(30));
        Commit(new CibChange.SetMeta("a", "target-role", "Stopped", ""), s_three.AddMinutes(10));
        Keep();
        var (code, text, error) = await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T03:15");
        Assert.True(code == ExitCode.Ok, error);
        Assert.Contains("target-role is Stopped", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stop_without_quorum_is_named_although_the_log_lacks_it()
    {
        const string stop = "stop a on n1 ok (n1 had no quorum at the time)";
        _node.Add(EventConverter.Of(new PastEvent { Number = 1, At = s_three.AddMinutes(5), Kind = "op", Resource = "a", Text = stop }));
        Keep();
        Assert.Contains(stop, (await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T03:06")).Out.Split('\n')[0], StringComparison.Ordinal);
        Assert.DoesNotContain(stop, (await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T03:04")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_time_before_a_restart_of_the_cluster_is_uncertain()
    {
        _node.Add(EventConverter.Of(new PastEvent { Number = 1, At = s_three.AddMinutes(5), Kind = "op", Text = "start" }));
        _node.Add(EventConverter.Of(new PastEvent { Number = 2, At = s_three.AddMinutes(9), Kind = "member", Text = MembershipText.Restarted }));
        Keep();
        Assert.Contains("may have been down", (await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T03:06")).Out, StringComparison.Ordinal);
        Assert.DoesNotContain("may have been down", (await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T03:04")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_nothing_is_kept_of_that_time_it_is_said()
    {
        Keep();
        var (code, _, error) = await CommandLine.Run(_node, "why", "a", "--at", "2026-02-28T02:59");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains("the event history of n1 does not go back to 2026-02-28T02:59:00", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tomorrow")]
    [InlineData("2999-01-01")]
    [InlineData("03:12:05.")]
    public async Task What_is_no_moment_of_the_past_is_refused(string at)
    {
        var (code, _, error) = await CommandLine.Run(_node, "why", "a", "--at", at);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains($"--at '{at}' is not a time in the past", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_part_of_the_log_is_followed_by_a_whole_state()
    {
        Commit(new CibChange.SetMeta("a", "target-role", "Stopped", ""), s_three);
        _index += 5;
        Commit(new CibChange.SetMeta("b", "target-role", "Stopped", ""), s_three);
        Assert.Equal(
            [(21, true), (22, false), (34, false), (35, true)],
            _steps.After(-1).Select(step => (step.Number, step.IsWhole)));
        Assert.Equal([(35, true)], _steps.After(34).Select(step => (step.Number, step.IsWhole)));
    }

    [Fact]
    public void Steps_that_nobody_fetches_make_way_for_a_whole_state()
    {
        for (var count = 0; count < 40_000; count++)
        {
            Commit(new CibChange.SetMeta("a", "target-role", count % 2 == 0 ? "Stopped" : null, ""), s_three);
        }

        var kept = _steps.After(-1);
        Assert.InRange(kept.Count, 1, 16_100);
        Assert.True(kept.SkipWhile(step => !step.IsWhole).Any());
    }

    private void Commit(CibChange change, DateTimeOffset at)
    {
        _cib = CibChanges.Apply(_cib, change).Cib;
        _index++;
        _steps.Add(View(), [new CommittedChange(3, _index, "i1-p1", "root", change, "")], at);
    }

    private void Keep() => _node.History.AddRange(_steps.After(-1));

    private ReplicaView View() => new("n1", _cib, new EpochState.Active(3, ["n1", "n2"], "n2"), _index, ["n1", "n2"]);
}
