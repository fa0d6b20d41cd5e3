using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Resources.Proxy;

namespace Ha.Daemon.Alerts;

/// <summary>Posts a notification as JSON to the recipient's URL.</summary>
internal sealed class WebhookReceiver(SiteProxy proxy) : IAlertReceiver, IDisposable
{
    // Created lazily: most clusters have no webhook and need not load the HTTP client.
    private readonly Lazy<HttpClient> _client =
        new(() => proxy.NewClient(followsRedirects: false, Timeout.InfiniteTimeSpan));

    /// <inheritdoc/>
    /// <remarks>If the server closes the connection without a response, the request is retried once immediately. The
    /// Idempotency-Key header lets the server detect duplicates.</remarks>
    public async Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel) =>
        await TryPost(notification, cancel) ?? await TryPost(notification, cancel)
            ?? new DeliveryResult("the server closed the connection without a response", IsFinal: false);

    private async Task<DeliveryResult?> TryPost(AlertNotification notification, CancellationToken cancel)
    {
        if (!Uri.TryCreate(notification.Recipient, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
        {
            return new DeliveryResult("the recipient is not an http or https URL", IsFinal: true);
        }

        address = notification.Alert.Path == Alert.Alertmanager ? PagerFormats.AlertmanagerUrl(address) : address;
        using var content = new ByteArrayContent(notification.Alert.Path switch
        {
            Alert.Alertmanager => Encoding.UTF8.GetBytes(PagerFormats.ForAlertmanager(notification).ToJsonString()),
            Alert.PagerDuty => Encoding.UTF8.GetBytes(PagerFormats.ForPagerDuty(notification).ToJsonString()),
            _ => JsonSerializer.SerializeToUtf8Bytes(ReplyOf(notification), ReplyJson.Compact.AlertReply),
        });
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = content };
        request.Headers.Add("Idempotency-Key", notification.Id);

        // HttpClient ignores credentials in the URL. An Authorization header in the alert's settings takes precedence.
        if (address.UserInfo.Length > 0 && !string.Equals(
            notification.Alert.Parameters.GetValueOrDefault("header"), "Authorization", StringComparison.OrdinalIgnoreCase))
        {
            var pair = address.UserInfo.Contains(':', StringComparison.Ordinal) ? address.UserInfo : $"{address.UserInfo}:";
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(pair))));
        }

        // Do not reuse connections: simple servers close them silently after each response, which would fail the next
        // request.
        request.Headers.ConnectionClose = true;
        if (notification.Alert.Parameters.GetValueOrDefault("header") is { Length: > 0 } name)
        {
            try
            {
                request.Headers.Add(name, notification.Alert.Parameters.GetValueOrDefault("secret") ?? "");
            }
            catch (Exception e) when (e is FormatException or InvalidOperationException)
            {
                return new DeliveryResult("the alert's 'header' and 'secret' parameters do not form a valid HTTP header. Check both for characters that HTTP does not allow, such as line breaks", IsFinal: true);
            }
        }

        try
        {
            // The response body is not needed and may be of any size, so it is not read.
            using var answer = await _client.Value.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
            var code = (int)answer.StatusCode;
            return answer.IsSuccessStatusCode ? DeliveryResult.Delivered
                : new DeliveryResult($"{address.Host} returned HTTP status {code}", IsFinal: code is < 500 and not (408 or 425 or 429));
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ResponseEnded)
        {
            return null;
        }
        catch (HttpRequestException e)
        {
            // Report only the host, because the URL may contain a secret.
            return new DeliveryResult($"{address.Host}: {e.Message}", IsFinal: false);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_client.IsValueCreated)
        {
            _client.Value.Dispose();
        }
    }

    internal static AlertReply ReplyOf(AlertNotification notification) => new()
    {
        Id = notification.Id,
        Cluster = notification.Cluster,
        At = ReplyTime.Of(notification.At),
        Kind = notification.Event.Kind,
        Node = notification.Event.Node,
        Text = AlertText.Of(notification.Event),
        Details = notification.Event.Details.ToDictionary(pair => pair.Key, pair => pair.Value, StringComparer.Ordinal),
        Next = AlertText.NextCommand(notification.Event),
    };
}
