using System.Runtime.InteropServices;

namespace Ha.Cli;

/// <summary>Handles Ctrl-C, SIGTERM and SIGHUP for cancelable commands. The first signal requests cancellation. A
/// second signal, or the expiry of <see cref="s_gracePeriod"/>, exits the process immediately.</summary>
internal sealed class Interruption : IDisposable
{
    private static readonly TimeSpan s_gracePeriod = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _source = new();
    private readonly PosixSignalRegistration _interrupt;
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _hangUp;
    private Timer? _limit;

    /// <summary>Registers the signal handlers.</summary>
    public Interruption()
    {
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => OnSignal(context, 128 + 2));
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => OnSignal(context, 128 + 15));
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => OnSignal(context, 128 + 1));
    }

    /// <summary>True if the first signal was SIGHUP. The user has then lost the terminal, and canceled
    /// nothing.</summary>
    public static bool IsHangUp { get; private set; }

    /// <summary>Canceled by the first signal.</summary>
    public CancellationToken Token => _source.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        _interrupt.Dispose();
        _terminate.Dispose();
        _hangUp.Dispose();
        _limit?.Dispose();
        _source.Dispose();
    }

    private void OnSignal(PosixSignalContext context, int code)
    {
        context.Cancel = true;
        if (_source.IsCancellationRequested)
        {
            // When an SSH connection drops, both the terminal and the shell send SIGHUP.
            if (context.Signal == PosixSignal.SIGHUP)
            {
                return;
            }

            Environment.Exit(code);
        }

        IsHangUp = context.Signal == PosixSignal.SIGHUP;
        _limit = new Timer(_ => Environment.Exit(code), null, s_gracePeriod, Timeout.InfiniteTimeSpan);
        try
        {
            _source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The command finished at the same time as the signal arrived.
        }
    }
}
