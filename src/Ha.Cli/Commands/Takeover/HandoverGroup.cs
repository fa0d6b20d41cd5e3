using System.Text.Json;
using System.Threading.Channels;
using Ha.Actors.Messaging;
using Ha.Daemon.Events;

namespace Ha.Cli.Commands.Takeover;

/// <summary>The corosync process group in which the <c>ha takeover</c> commands of all nodes meet. If one leaves,
/// all end, so that no message of one attempt counts in another.</summary>
internal sealed class HandoverGroup(CorosyncConfiguration corosync, Action<string> report, CancellationToken cancel)
    : IDisposable
{
    private const int MaxEvents = 4096;
    private const int MaxSendAttempts = 300;

    private static readonly TimeSpan s_sendPause = TimeSpan.FromMilliseconds(100);

    // The check refuses an unencrypted corosync before any message contains a snapshot.
    private readonly CorosyncLink _link = new("ha-takeover", corosync.LocalName, allowPlaintext: true);
    private readonly Channel<LinkEvent> _events = Channel.CreateBounded<LinkEvent>(MaxEvents);
    private readonly List<(uint Node, HandoverMessage Message)> _received = [];
    private readonly CancellationTokenSource _broken = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private bool _wasComplete;

    /// <summary>Canceled when a command leaves, so that no phase keeps waiting for its node.</summary>
    public CancellationToken Broken => _broken.Token;

    /// <summary>Why <see cref="Broken"/> was canceled.</summary>
    public string Failure { get; private set; } = "The command was interrupted.";

    /// <summary>Waits until the command runs on all nodes.</summary>
    public async Task Join(TimeSpan timeout)
    {
        _link.Start(OnEvent);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        var missing = "the other nodes";
        try
        {
            while (missing.Length > 0)
            {
                if (await Next(limit.Token) is LinkEvent.MembersChanged changed
                    && (missing = Missing(changed)).Length > 0)
                {
                    report($"Waiting until the same command runs on {missing}.");
                }
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new IOException($"The command was not started on {missing} within {timeout.TotalSeconds:0} s. It must run on all nodes at once.");
        }
    }

    public async Task<IReadOnlyList<HandoverMessage>> Exchange(HandoverMessage message)
    {
        await Send(HistoryCompression.Compress(
            JsonSerializer.SerializeToUtf8Bytes(message, TakeoverJson.Default.HandoverMessage)));
        while (corosync.Nodes.Any(node => !_received.Exists(one => one.Node == node.NodeId)))
        {
            switch (await Next(cancel))
            {
                case LinkEvent.Delivered delivered:
                    var json = HistoryCompression.Decompress(delivered.Message.ToArray());
                    var theirs = JsonSerializer.Deserialize(json, TakeoverJson.Default.HandoverMessage)!;
                    _received.Add((delivered.Sender.NodeId, theirs));
                    break;
                case LinkEvent.MembersChanged { Left.IsEmpty: false }:
                    throw new IOException(Failure);
            }
        }

        // No node sends its next message before it has received all of these, and corosync keeps that order.
        var round = _received.OrderBy(one => one.Node).Select(one => one.Message).ToList();
        _received.Clear();
        return round;
    }

    public void Dispose()
    {
        _link.Dispose();
        _broken.Dispose();
    }

    private void OnEvent(LinkEvent happened)
    {
        if (happened is LinkEvent.MembersChanged changed && !_broken.IsCancellationRequested)
        {
            var missing = Missing(changed);
            if (_wasComplete && missing.Length > 0)
            {
                Failure = $"The command on {missing} has ended, or that node has failed.";
                _ = _broken.CancelAsync();
            }

            _wasComplete |= missing.Length == 0;
        }

        _events.Writer.TryWrite(happened);
    }

    private async Task Send(byte[] bytes)
    {
        for (var attempt = 1; _link.Multicast(bytes) is var outcome and not SendOutcome.Sent; attempt++)
        {
            if (outcome == SendOutcome.Lost || attempt == MaxSendAttempts)
            {
                throw new IOException("corosync did not accept a message for the other nodes. Run 'systemctl status corosync'.");
            }

            await Task.Delay(s_sendPause, TimeProvider.System, cancel);
        }
    }

    private async Task<LinkEvent> Next(CancellationToken limit) => await _events.Reader.ReadAsync(limit) switch
    {
        LinkEvent.Lost lost => throw new IOException(lost.Reason),
        var other => other,
    };

    private string Missing(LinkEvent.MembersChanged group) => string.Join(
        ", ", corosync.Nodes.ExceptBy(group.Members.Select(one => one.NodeId), node => node.NodeId)
            .Select(one => one.Name));
}
