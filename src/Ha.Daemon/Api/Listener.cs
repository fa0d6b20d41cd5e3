using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;

namespace Ha.Daemon.Api;

/// <summary>Runs one of the daemon's optional TCP servers. While its address or its certificate is unavailable, it says
/// why and tries again.</summary>
internal sealed class Listener : IAsyncDisposable
{
    private const string NoAddress = "this host does not have that address";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;
    private volatile string? _problem;
    private volatile bool _isListening;

    /// <summary>Starts the server in the background.</summary>
    /// <param name="setting">The key of node.conf that has the address.</param>
    /// <param name="address">The address.</param>
    /// <param name="build">Returns a server that is not started, and the journal's line for its start.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs each change of <see cref="Problem"/>; the flag is true for a warning.</param>
    public Listener(
        string setting, IPEndPoint address, Func<(WebApplication App, string Started)> build, TimeProvider time,
        Action<bool, string> log)
    {
        Address = address;
        _work = Task.Run(() => Serve(setting, build, time, log));
    }

    public IPEndPoint Address { get; }

    /// <summary>True once the server accepts connections.</summary>
    public bool IsListening => _isListening;

    /// <summary>The address, its setting and why the last attempt has failed; otherwise null.</summary>
    public string? Problem => _problem;

    /// <summary>True if the problem is that the host does not have the address.</summary>
    public bool LacksAddress => _problem?.EndsWith(NoAddress, StringComparison.Ordinal) == true;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private static string CauseOf(Exception error) => error.GetBaseException() switch
    {
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => "the port is in use",
        SocketException { SocketErrorCode: SocketError.AddressNotAvailable } => NoAddress,
        _ => error.Message.TrimEnd('.'),
    };

    private async Task Serve(
        string setting, Func<(WebApplication App, string Started)> build, TimeProvider time, Action<bool, string> log)
    {
        while (true)
        {
            try
            {
                var (app, started) = build();
                await using (app)
                {
                    await app.StartAsync(_end.Token);
                    (_problem, _isListening) = (null, true);
                    log(false, started);
                    await Task.Delay(Timeout.InfiniteTimeSpan, time, _end.Token);
                }
            }
            catch (Exception e) when (e is IOException or SocketException or CryptographicException
                or UnauthorizedAccessException or ArgumentException)
            {
                var pause = Task.Delay(s_retryInterval, time, _end.Token);
                if ($"{Address} ({setting}): {CauseOf(e)}" is var problem && problem != _problem)
                {
                    _problem = problem;
                    log(true, $"Cannot listen on {problem}. Retrying until it succeeds.");
                }

                await pause;
            }
        }
    }
}
