using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Ha.Hocon;
using Ha.Resources.Tls;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace Ha.Daemon.Alerts;

/// <summary>Sends a notification by mail, through the SMTP server configured in the alert.</summary>
internal sealed class MailReceiver : IAlertReceiver
{
    private const int Port = 25;
    private const int TlsPort = 465;

    /// <inheritdoc/>
    public async Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel)
    {
        string Setting(string name) => notification.Alert.Parameters.GetValueOrDefault(name) ?? "";
        var (host, port) = ParseServer(Setting("server"));
        var tls = Setting("tls") is { Length: > 0 } configured ? configured : Setting("password").Length > 0 ? "always" : "auto";
        if (!MailboxAddress.TryParse(notification.Recipient, out var to)
            || !MailboxAddress.TryParse(
                Setting("from") is { Length: > 0 } own ? own : $"ha@{Environment.MachineName}", out var from))
        {
            return new DeliveryResult("the sender or the recipient is not a valid email address; check the alert in cluster.conf", IsFinal: true);
        }

        using var client = new SmtpClient { CheckCertificateRevocation = false };
        if (tls == "auto")
        {
#pragma warning disable CA5359 // It would go in clear text otherwise: any certificate is better than none.
            client.ServerCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        }

        try
        {
            await client.ConnectAsync(
                host, port,
                tls == "never" ? SecureSocketOptions.None
                : port == TlsPort ? SecureSocketOptions.SslOnConnect
                : tls == "always" ? SecureSocketOptions.StartTls : SecureSocketOptions.StartTlsWhenAvailable,
                cancel);
            if (Setting("user").Length > 0)
            {
                if (client.IsSecure && FipsMode.IsOn)
                {
                    PreferPlainLogin(client.AuthenticationMechanisms);
                }

                await client.AuthenticateAsync(Setting("user"), Setting("password"), cancel);
            }

            await client.SendAsync(MessageOf(notification, from, to), cancel);
        }
        catch (SmtpCommandException e)
        {
            return new DeliveryResult($"{host} rejected the mail: {e.Message}", IsFinal: (int)e.StatusCode >= 500);
        }
        catch (Exception e) when (e is IOException or SocketException or ProtocolException or AuthenticationException
            or SslHandshakeException or NotSupportedException or ServiceNotAuthenticatedException
            or System.Security.Cryptography.CryptographicException)
        {
            return new DeliveryResult($"{host}:{port}: {e.Message.Split('\n')[0]}", IsFinal: false);
        }

        // The server has accepted the mail, so the result of QUIT does not matter.
        await client.DisconnectAsync(quit: true, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return DeliveryResult.Delivered;
    }

    /// <summary>Keeps only the mechanisms that leave all cryptography to TLS, if the server offers one. FIPS mode
    /// refuses the MD5 of CRAM-MD5, DIGEST-MD5 and NTLM, and SCRAM with a short password.</summary>
    internal static void PreferPlainLogin(HashSet<string> offered)
    {
        string[] plain = ["PLAIN", "LOGIN"];
        if (offered.Overlaps(plain))
        {
            offered.IntersectWith(plain);
        }
    }

    private static (string Host, int Port) ParseServer(string server)
    {
        var at = server.LastIndexOf(':');
        return at > 0
            && int.TryParse(server.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? (server[..at].Trim('[', ']'), port)
            : (server.Length == 0 ? "localhost" : server, Port);
    }

    private static MimeMessage MessageOf(AlertNotification notification, MailboxAddress from, MailboxAddress to)
    {
        var what = AlertText.Of(notification.Event);
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{notification.At.ToLocalTime():yyyy-MM-dd HH:mm:ss zzz}  {what}\n\n");
        text.Append(notification.Event.Details.IsEmpty ? "" : "Alert variables (an alert agent gets them with the prefix CRM_alert_):\n");
        foreach (var (name, value) in notification.Event.Details)
        {
            text.Append(CultureInfo.InvariantCulture, $"{name,-16} {PlainText.Line(value)}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"\nFor details, run 'ha status' and '{AlertText.NextCommand(notification.Event)}'.\n");
        var cluster = PlainText.Line(notification.Cluster);
        return new MimeMessage([from], [to], $"[ha{(cluster.Length > 0 ? $" {cluster}" : "")}] {what}", new TextPart("plain")
        {
            Text = text.ToString(),
        })
        {
            Date = notification.At,
            // A repeated delivery has the same Message-ID, so many mailboxes show it only once.
            MessageId = MessageIdOf(notification.Id),
        };
    }

    /// <summary>Returns a valid Message-ID (RFC 5322, section 3.6.4). An alert's name may contain any character, so it
    /// is percent-encoded.</summary>
    internal static string MessageIdOf(string id) => string.Join('.', id.Split('-', 3)
        .Select(part => Uri.EscapeDataString(part).Replace(".", "%2E", StringComparison.Ordinal))) + "@ha";
}
