using System.Net;
using Ha.InformationBase.Checks;
using Ha.Resources.Checks;
using Ha.Resources.Secrets;

namespace Ha.Balancing;

/// <summary>Repeats the health check of one server until it is disposed.</summary>
internal sealed class ServerWatch : IAsyncDisposable
{
    private static readonly TimeSpan s_outageInterval = TimeSpan.FromSeconds(1);

    private readonly Func<bool> _isOutage;
    private readonly SecretStore _secrets;
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _checked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _loop;
    private readonly ServerHealth? _inherited;
    private volatile ServerHealth? _health;

    /// <summary>Starts checking.</summary>
    /// <param name="balancer">The balancer's name.</param>
    /// <param name="server">A server with an address and a check.</param>
    /// <param name="health">The outcome of the server's previous check, if that was replaced; otherwise null.</param>
    /// <param name="wasIn">True if a previous process had the server in. One failure then counts only toward
    /// <see cref="ServiceCheck.Fall"/>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="changed">Called when <see cref="Health"/> has changed.</param>
    /// <param name="isOutage">Returns true while the balancer has no server in service.</param>
    /// <param name="secrets">The secrets for a script's arguments.</param>
    public ServerWatch(
        string balancer, Server server, ServerHealth? health, bool wasIn, TimeProvider time, Action changed,
        Func<bool> isOutage, SecretStore secrets)
    {
        (_isOutage, _secrets) = (isOutage, secrets);
        (Server, _health, _inherited) = (server, health, wasIn ? new ServerHealth(true, 0, 0, "") : null);
        _loop = Task.Run(() => Repeat(balancer, server.Check!, time, changed));
    }

    public Server Server { get; }

    /// <summary>Null before the first result.</summary>
    public ServerHealth? Health => _health;

    /// <summary>Completes when <see cref="Health"/> is known.</summary>
    public Task Known => _health is null ? _checked.Task : Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _loop;
        _end.Dispose();
    }

    // A long interval must not prolong an outage, such as one that the director's own link has caused.
    private async Task Pause(TimeSpan interval, TimeProvider time)
    {
        for (var left = interval; left > TimeSpan.Zero; left -= s_outageInterval)
        {
            await Task.Delay(left < s_outageInterval ? left : s_outageInterval, time, _end.Token);
            if (_health is { IsGood: false } && _isOutage())
            {
                return;
            }
        }
    }

    // A check of another address or port does not show that the server itself is lost.
    private async Task<bool> IsHostUp(IPEndPoint silent, TimeSpan timeout) =>
        await NetworkProbe.AnswersPing(Server.Target!.Address, timeout, _end.Token) || (!silent.Equals(Server.Target)
            && !(await NetworkProbe.Run(Server.Target, null, timeout, _end.Token)).IsUnreachable);

    private async Task Repeat(string balancer, ServiceCheck check, TimeProvider time, Action changed)
    {
        var target = new IPEndPoint(check.Address ?? Server.Target!.Address, check.Port ?? Server.Target!.Port);
        KeyValuePair<string, string>[] variables = [new("HA_BALANCER", balancer), new("HA_SERVER", Server.Name)];
        void Publish(ServerHealth health)
        {
            var isChanged = health != _health;
            _health = health;
            _checked.TrySetResult();
            if (isChanged)
            {
                changed();
            }
        }

        try
        {
            while (true)
            {
                var result = await CheckProbe.Run(check, target, variables, _secrets, _end.Token);
                _end.Token.ThrowIfCancellationRequested();
                var before = _health;
                var health = ServerRules.Update(check, before ?? _inherited, result);
                if (ServerRules.NeedsPing(check, before, health))
                {
                    // The ping delays only the reset of open connections, not the removal of the server.
                    Publish(health with { Silent = 0 });
                    health = await IsHostUp(target, check.Timeout) ? _health! : health;
                }

                Publish(health);
                await Pause(ServerRules.PauseAfter(check, health), time);
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
    }
}
