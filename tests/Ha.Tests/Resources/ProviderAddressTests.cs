using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Tests.Database;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Resources;

/// <summary>What a node does about a provider's address, in virtual time.</summary>
public sealed class ProviderAddressTests : IProviderCommand, IDisposable
{
    private static readonly ProviderAnswer s_unreachable = new(ProviderVerdict.Failed, "no route");
    private static readonly ProviderAnswer s_expired = new(ProviderVerdict.Refused, "token expired");
    private static readonly VipParameters s_vip = Vip("/a");

    private readonly SkippingTime _time = new();
    private readonly MemoryCluster _cluster = new("n1", "n2");
    private readonly ProviderAddresses _addresses;
    private readonly Queue<ProviderAnswer> _assignErrors = new();
    private readonly List<(string Action, DateTimeOffset At)> _calls = [];
    private ProviderAnswer? _outage;
    private TaskCompletionSource? _hang;
    private string _holder = "n2";

    public ProviderAddressTests() => _addresses = new ProviderAddresses(_cluster.Of("n1"), _time, this);

    public void Dispose() => _addresses.Dispose();

    [Fact]
    public async Task A_start_repeats_a_locked_assignment_with_growing_pauses()
    {
        Enumerable.Repeat(s_unreachable, 4).ToList().ForEach(_assignErrors.Enqueue);
        Assert.Equal((0, ""), await Start());
        Assert.Equal("n1", _holder);
        Assert.Equal([1, 2, 4, 5], PausesBetween("assign"));
    }

    [Fact]
    public async Task A_start_fails_within_its_timeout_if_the_provider_does_not_confirm_it()
    {
        Enumerable.Repeat(new ProviderAnswer(ProviderVerdict.Accepted, ""), 99).ToList().ForEach(_assignErrors.Enqueue);
        var began = _time.GetUtcNow();
        var (code, reason) = await Start();
        Assert.Equal(OcfExit.Failed, code);
        Assert.Contains("still routes the address to n2", reason, StringComparison.Ordinal);
        Assert.InRange((_time.GetUtcNow() - began).TotalSeconds, 50, 60);
    }

    [Fact]
    public async Task A_start_does_not_repeat_what_only_an_administrator_can_repair()
    {
        _outage = s_expired;
        Assert.Equal((1, "the provider has not assigned 203.0.113.7 to this node: token expired"), await Start());
        Assert.Equal(["assign", "status"], _calls.Select(one => one.Action));
    }

    [Fact]
    public async Task A_start_succeeds_without_an_assignment_if_the_address_is_here()
    {
        _holder = "n1";
        _assignErrors.Enqueue(s_expired);
        Assert.Equal((0, ""), await Start());
    }

    [Theory, InlineData(5, OcfExit.Ok), InlineData(120, OcfExit.Failed)]
    public async Task Only_a_restart_in_place_needs_no_answer(int stoppedSeconds, int expected)
    {
        await Start();
        _outage = s_unreachable;
        await Hold(600);
        await _addresses.Release("vip");
        _time.Advance(TimeSpan.FromSeconds(stoppedSeconds));
        Assert.Equal(expected, (await Start()).Item1);
    }

    [Fact]
    public async Task An_unreachable_API_only_degrades_the_address()
    {
        await Start();
        _outage = s_unreachable;
        Assert.Equal([OcfExit.Ok], await Hold(9));
        Assert.Equal([OcfExit.Ok, OcfExit.Degraded], await Hold(3600));
        Assert.Equal(ResourceReadiness.Unknown("no route"), _addresses.Observe("vip", s_vip));
        Assert.Single(_calls, one => one.Action == "assign");

        _outage = null;
        Assert.Equal([OcfExit.Degraded, OcfExit.Ok], await Hold(31));
    }

    [Fact]
    public async Task A_stop_asks_nothing_and_ends_a_repair_in_progress()
    {
        await Start();
        _holder = "n2";
        await Hold(6);
        var hang = _hang = new TaskCompletionSource();
        _addresses.Monitor("vip", s_vip, isRecurring: true);
        await hang.Task;
        await _addresses.Release("vip");
        await _addresses.WhenIdle("vip");
        Assert.Equal("n2", _holder);
        Assert.Equal(ResourceReadiness.Ready, _addresses.Observe("vip", s_vip));
    }

    [Fact]
    public async Task A_reassigned_address_is_repaired_within_the_interval()
    {
        await Start();
        await Hold(10);
        _holder = "n2";
        Assert.Equal([OcfExit.Ok, OcfExit.Degraded, OcfExit.Ok], await Hold(31));
        Assert.Equal("n1", _holder);
    }

    [Theory]
    [InlineData("probe"), InlineData("maintenance"), InlineData("no quorum")]
    public async Task Only_the_monitor_of_a_managed_address_with_quorum_repairs(string situation)
    {
        await Start();
        _holder = "n2";
        _cluster.Pause(situation == "maintenance");
        _cluster.Leave(situation == "no quorum" ? "n1" : "");
        Assert.Equal(OcfExit.Degraded, (await Hold(120, isRecurring: situation != "probe"))[^1]);
        Assert.Equal("n2", _holder);
        Assert.True(_addresses.Observe("vip", s_vip) is { IsNotReady: true, MustLeave: false });
    }

    [Fact]
    public async Task Repairs_slow_down_against_another_claimant_until_the_membership_changes()
    {
        await Start();
        for (var second = 0; second < 2400; second++)
        {
            _holder = _calls[^2].Action == "assign" && _calls[^1].At < _time.GetUtcNow().AddSeconds(-1) ? "n2" : _holder;
            await Hold(1);
        }

        Assert.Equal([60, 120, 240, 480, 600, 600], PausesBetween("assign").Skip(2));
        Assert.Equal("n2", _holder);
        _cluster.Leave("n2");
        await Hold(7);
        Assert.Equal("n1", _holder);
    }

    [Fact]
    public async Task A_failing_repair_says_why_and_is_repeated_with_pauses()
    {
        await Start();
        _holder = "n2";
        Enumerable.Repeat(s_expired, 99).ToList().ForEach(_assignErrors.Enqueue);
        await Hold(220);
        Assert.Equal([5, 10, 20, 40, 60, 60], PausesBetween("assign").Skip(1));
        Assert.Equal(
            "the provider routes 203.0.113.7 to n2, and assigning it to this node has failed: token expired",
            _addresses.Monitor("vip", s_vip, isRecurring: true).Reason);
    }

    [Theory, InlineData(true, 121), InlineData(false, 30)]
    public async Task An_hour_needs_few_queries(bool isHeld, int expected)
    {
        _holder = "n1";
        await (isHeld ? Hold(3600) : (Task)StandBy(3600));
        Assert.InRange(_calls.Count, expected - 1, expected + 1);
    }

    [Fact]
    public async Task A_standby_reports_an_expired_token_and_its_replacement_and_assigns_nothing()
    {
        Assert.Equal(ResourceReadiness.Ready, await StandBy(2));
        _outage = s_expired;
        Assert.Equal(ResourceReadiness.NotReady("token expired"), await StandBy(121));
        _outage = null;
        Assert.Equal(ResourceReadiness.Ready, await StandBy(31));
        Assert.DoesNotContain(_calls, one => one.Action == "assign");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_cleanup_or_a_new_parameter_makes_a_standby_ask_again(bool isCleanup)
    {
        await StandBy(10);
        _outage = s_expired;
        _addresses.OnNotRunning(isCleanup ? "vip" : "other");
        Assert.True((await StandBy(2, isCleanup ? s_vip : Vip("/b"))).IsNotReady);
    }

    async Task<ProviderAnswer> IProviderCommand.Run(
        ProviderTarget target, string action, TimeSpan timeout, CancellationToken cancel)
    {
        if (_hang?.TrySetResult() == true)
        {
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (cancel.IsCancellationRequested)
        {
            return s_unreachable;
        }

        _calls.Add((action, _time.GetUtcNow()));
        if (_outage is not null || action == "status")
        {
            return _outage ?? (_holder == "n1" ? new(ProviderVerdict.Here, "") : new(ProviderVerdict.Elsewhere, _holder));
        }

        _holder = _assignErrors.TryDequeue(out var error) ? _holder : target.Node;
        return error ?? new(ProviderVerdict.Accepted, "");
    }

    private static VipParameters Vip(string program) => VipParameters.Read(ValueMap<string>.Empty
        .SetItem("ip", "203.0.113.7").SetItem("announce", "provider").SetItem("provider", program)).Parameters!;

    private Task<(int Code, string Reason)> Start() =>
        _addresses.Start("vip", s_vip, TimeSpan.FromSeconds(60), CancellationToken.None);

    private IEnumerable<int> PausesBetween(string action)
    {
        var times = _calls.Where(one => one.Action == action).Select(one => one.At).ToList();
        return times.Zip(times.Skip(1), (first, next) => (int)(next - first).TotalSeconds);
    }

    // Runs the monitor every second, and returns each change of its result.
    private async Task<List<int>> Hold(int seconds, bool isRecurring = true)
    {
        var codes = new List<int>();
        for (var second = 0; second < seconds; second++)
        {
            var (code, _) = _addresses.Monitor("vip", s_vip, isRecurring);
            codes.AddRange(codes is [.., var last] && last == code ? [] : [code]);
            await _addresses.WhenIdle("vip");
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return codes;
    }

    private async Task<ResourceReadiness> StandBy(int seconds, VipParameters? vip = null)
    {
        var readiness = ResourceReadiness.Ready;
        for (var second = 0; second < seconds; second++)
        {
            readiness = _addresses.Observe("vip", vip ?? s_vip);
            await _addresses.WhenIdle("vip");
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return readiness;
    }

    /// <summary>Ends every pause at once, and advances by its length.</summary>
    private sealed class SkippingTime : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Advance(dueTime);
            return timer;
        }
    }
}
