using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;
using Ha.Resources.Agents;
using Ha.Resources.Proxy;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Notify;

/// <summary>Delivers role changes to a named pipe, a webhook and a mail server. Each recipient has its own ordered
/// queue and a timeout, so a recipient that hangs or sends endless replies does not delay the others.</summary>
internal sealed class RoleAlerts : IAsyncDisposable
{
    // The queue size per recipient. Further alerts are dropped and logged.
    private const int MaxQueued = 256;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    // Limits how long shutdown waits for the backlog of an unresponsive recipient.
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(12);

    private readonly VrrpAlerts _alerts;
    private readonly string _host;
    private readonly Action<string> _log;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _end = new();
    private readonly List<(string Name, Channel<RoleChange> Waiting, Task Running)> _recipients = [];
    private readonly HttpClient _web = new SiteProxy(new(AgentEnvironment.DefaultPath)) { IsDaemon = true }
        .NewClient(followsRedirects: true, Timeout.InfiniteTimeSpan);

    /// <summary>Starts a delivery task for each configured recipient.</summary>
    /// <param name="alerts">The recipients.</param>
    /// <param name="host">This host's name.</param>
    /// <param name="log">Writes a log message.</param>
    /// <param name="timeout">The time limit of one delivery; null for 10 seconds.</param>
    public RoleAlerts(VrrpAlerts alerts, string host, Action<string> log, TimeSpan? timeout = null)
    {
        (_alerts, _host, _log, _timeout) = (alerts, host, log, timeout ?? s_timeout);
        Add("pipe", alerts.Fifo, Write);
        Add("webhook", alerts.Webhook, Post);
        Add("mail", alerts.SmtpServer, (change, limit) => MailAlert.Send(_alerts, _host, change, limit));
    }

    /// <summary>Queues a role change for all recipients without blocking.</summary>
    public void Enqueue(RoleChange change)
    {
        foreach (var recipient in _recipients.Where(recipient => !recipient.Waiting.Writer.TryWrite(change)))
        {
            _log($"Dropped a {recipient.Name} alert, because {MaxQueued} alerts are already queued: {change.Describe()}");
        }
    }

    /// <summary>Waits until all queued alerts have been delivered or have timed out.</summary>
    public async ValueTask DisposeAsync()
    {
        _end.CancelAfter(s_shutdownTimeout);
        _recipients.ForEach(recipient => recipient.Waiting.Writer.Complete());
        await Task.WhenAll(_recipients.Select(recipient => recipient.Running));
        _web.Dispose();
        _end.Dispose();
    }

    private void Add(string name, string target, Func<RoleChange, CancellationToken, Task> deliver)
    {
        if (target.Length > 0)
        {
            var waiting = Channel.CreateBounded<RoleChange>(MaxQueued);
            _recipients.Add((name, waiting, DeliverInOrder(name, waiting.Reader, deliver)));
        }
    }

    private async Task DeliverInOrder(
        string name, ChannelReader<RoleChange> changes, Func<RoleChange, CancellationToken, Task> deliver)
    {
        await foreach (var change in changes.ReadAllAsync())
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            limit.CancelAfter(_timeout);
            try
            {
                await deliver(change, limit.Token);
            }
            catch (OperationCanceledException)
            {
                _log($"Sending a {name} alert timed out after {_timeout.TotalSeconds:0.#} s: {change.Describe()}");
            }
            catch (Exception e) when (e is IOException or HttpRequestException or SocketException
                or UnauthorizedAccessException)
            {
                _log($"Cannot send a {name} alert: {SafeText.Of(e.Message)}");
            }
        }
    }

    // If the pipe has no reader, the alert is dropped instead of blocking.
    private Task Write(RoleChange change, CancellationToken limit)
    {
        if (NotifyPipe.TryWrite(_alerts.Fifo, change + "\n") is { Length: > 0 } error)
        {
            _log($"Cannot write an alert to the pipe {_alerts.Fifo}: {error}");
        }

        return Task.CompletedTask;
    }

    private async Task Post(RoleChange change, CancellationToken limit)
    {
        var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("schema", "ha/vrrp-alert/1");
            json.WriteString("host", _host);
            json.WriteString("router", change.Router);
            json.WriteString("from", RoleChange.RoleName(change.From));
            json.WriteString("to", RoleChange.RoleName(change.To));
            json.WriteString("cause", RoleChange.CauseText(change.Cause));
            json.WriteNumber("priority", change.Priority);
            json.WriteString("at", change.At);
            json.WriteEndObject();
        }

        using var content = new ByteArrayContent(text.ToArray());
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var request = new HttpRequestMessage(HttpMethod.Post, _alerts.Webhook) { Content = content };

        // Do not reuse the connection: simple HTTP servers close it after each response without announcing that.
        request.Headers.ConnectionClose = true;

        // Read only the headers, so that an arbitrarily large response body does no harm.
        using var answer = await _web.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
        if (!answer.IsSuccessStatusCode)
        {
            _log($"The webhook returned HTTP status {(int)answer.StatusCode}, so this alert may be lost: {change.Describe()}");
        }
    }
}
