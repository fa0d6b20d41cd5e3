using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Ha.Daemon.Hosts;

/// <summary>Requests and answers over the engine's direct messages, for corosync, with which the daemons have no
/// connections of their own. Every node receives these messages, so they must carry nothing that the log does
/// not.</summary>
/// <param name="post">Sends a best-effort message to a node.</param>
/// <param name="answer">Answers a request.</param>
internal sealed class DirectRequests(Action<string, byte[]> post, Func<byte[], Task<byte[]>> answer)
{
    // Below the limit of a cluster message.
    private const int MaxBytes = 8 * 1024 * 1024;
    private const int IdBytes = 16;

    private readonly ConcurrentDictionary<(string Node, Guid Id), TaskCompletionSource<byte[]>> _open = new();

    private static ReadOnlySpan<byte> RequestTag => "ha-host?"u8;

    private static ReadOnlySpan<byte> AnswerTag => "ha-host!"u8;

    /// <summary>Returns a node's answer, or null if none has come in time.</summary>
    public async Task<byte[]?> Ask(string node, byte[] request, TimeSpan timeout, CancellationToken cancel)
    {
        var id = new Guid(RandomNumberGenerator.GetBytes(IdBytes));
        var waiting = _open[(node, id)] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(node, [.. RequestTag, .. id.ToByteArray(), .. request]);
        await ((Task)waiting.Task).WaitAsync(timeout, TimeProvider.System, cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _open.TryRemove((node, id), out _);
        return waiting.Task.IsCompleted ? await waiting.Task : null;
    }

    /// <summary>Handles a direct message. Returns false if it is of another type.</summary>
    public bool TryHandle(string from, ReadOnlySpan<byte> message)
    {
        var (isRequest, header) = (message.StartsWith(RequestTag), RequestTag.Length + IdBytes);
        if (message.Length < header || !(isRequest || message.StartsWith(AnswerTag)))
        {
            return false;
        }

        var (id, body) = (new Guid(message[RequestTag.Length..header]), message[header..].ToArray());
        if (isRequest)
        {
            _ = Task.Run(async () => Reply(from, id, await answer(body)));
        }
        else
        {
            _open.GetValueOrDefault((from, id))?.TrySetResult(body);
        }

        return true;
    }

    private void Reply(string node, Guid id, byte[] body) => Post(node, [.. AnswerTag, .. id.ToByteArray(), .. body]);

    private void Post(string node, byte[] message)
    {
        if (message.Length <= MaxBytes)
        {
            post(node, message);
        }
    }
}
