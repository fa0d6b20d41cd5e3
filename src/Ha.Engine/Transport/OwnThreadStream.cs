using System.Net.Sockets;

namespace Ha.Engine.Transport;

/// <summary>A connection whose asynchronous calls block instead, as long as they come from the thread that created it.
/// That thread must serve nothing else.</summary>
/// <remarks>Once a socket has waited asynchronously, .NET passes each of its events through the thread pool. Every
/// heartbeat then wakes about four threads, which is half of an idle daemon's CPU time, and waits behind other work on
/// a busy host. A canceled call shuts the connection down.</remarks>
internal sealed class OwnThreadStream(Socket socket) : NetworkStream(socket)
{
    private readonly Thread _owner = Thread.CurrentThread;

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Thread.CurrentThread != _owner)
        {
            return base.ReadAsync(buffer, cancellationToken);
        }

        using var wake = cancellationToken.Register(() => ShutDown(SocketShutdown.Receive));
        var count = Read(buffer.Span);
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(count);
    }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Thread.CurrentThread != _owner)
        {
            return base.WriteAsync(buffer, cancellationToken);
        }

        using var wake = cancellationToken.Register(() => ShutDown(SocketShutdown.Send));
        try
        {
            Write(buffer.Span);
            return ValueTask.CompletedTask;
        }
        catch (IOException) when (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellationToken);
        }
    }

    private void ShutDown(SocketShutdown direction)
    {
        try
        {
            Socket.Shutdown(direction);
        }
        catch (SocketException)
        {
            // The connection has ended already, which also ends the blocked call.
        }
    }
}
