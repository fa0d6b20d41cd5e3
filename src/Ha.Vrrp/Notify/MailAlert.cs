using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Ha.Hocon;
using Ha.Resources.Agents;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Notify;

/// <summary>Sends an email about a role change over plain SMTP, without extensions, to a relay on the same host or
/// network. Source: RFC 5321.</summary>
/// <remarks>The cluster's alerts use MailKit, but this code runs in the real-time VRRP process. Measured with that
/// process's runtime settings, MailKit 4.18.2 adds 14 MB of locked memory and takes 130 ms of CPU time for its first
/// mail, against 1.5 MB and 40 ms for this client. MailKit also buffers replies without a limit, so a faulty relay can
/// cause garbage collections, which pause VRRP advertisements.</remarks>
internal static class MailAlert
{
    private const int Port = 25;

    // RFC 5321, section 4.5.3.1.5, limits a reply line to 512 bytes, but some servers exceed that.
    private const int MaxLineLength = 4096;
    private const int MaxReplyLines = 100;

    /// <summary>Sends the email.</summary>
    /// <exception cref="IOException">The server rejected the email or sent an invalid reply.</exception>
    public static async Task Send(VrrpAlerts alerts, string host, RoleChange change, CancellationToken limit)
    {
        var parts = alerts.SmtpServer.Split(':');
        using var client = new TcpClient();
        var port = parts.Length > 1 && int.TryParse(parts[1], CultureInfo.InvariantCulture, out var own) ? own : Port;
        await client.ConnectAsync(parts[0], port, limit);
        using var reader = new StreamReader(client.GetStream(), Encoding.ASCII);
        await Expect(reader, limit);
        foreach (var line in Lines(alerts, host, change))
        {
            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(line + "\r\n"), limit);
            await Expect(reader, limit);
        }
    }

    // Returns the SMTP commands. Each element gets exactly one reply.
    private static IEnumerable<string> Lines(VrrpAlerts alerts, string host, RoleChange change)
    {
        var from = PlainText.Line(alerts.SmtpFrom);
        var to = alerts.SmtpTo.Select(PlainText.Line).ToList();
        var subject = PlainText.Line($"{change.Router} on {host}: {RoleChange.RoleName(change.To)}");
        return
        [
            $"EHLO {Dns.GetHostName()}",
            $"MAIL FROM:<{from}>",
            .. to.Select(one => $"RCPT TO:<{one}>"),
            "DATA",
            $"From: {from}\r\nTo: {string.Join(", ", to)}\r\nSubject: {subject}\r\n"
                + string.Create(CultureInfo.InvariantCulture, $"Date: {change.At:ddd, dd MMM yyyy HH:mm:ss} +0000\r\n\r\n{change.Describe()}\r\n."),
            "QUIT",
        ];
    }

    private static async Task Expect(StreamReader reader, CancellationToken limit)
    {
        for (var count = 0; count < MaxReplyLines; count++)
        {
            var line = await LineOf(reader, limit);
            if (line.Length > 3 && line[3] == '-')
            {
                continue;
            }

            if (line is not ['2' or '3', ..])
            {
                throw new IOException($"the mail server replied '{SafeText.Of(line)}'");
            }

            return;
        }

        throw new IOException("the mail server's reply has too many lines");
    }

    private static async Task<string> LineOf(StreamReader reader, CancellationToken limit)
    {
        var line = new StringBuilder();
        var letter = new char[1];
        while (await reader.ReadAsync(letter, limit) > 0)
        {
            if (letter[0] == '\n')
            {
                return line.ToString().TrimEnd('\r');
            }

            if (line.Append(letter[0]).Length > MaxLineLength)
            {
                throw new IOException($"the mail server sent a line longer than {MaxLineLength} characters");
            }
        }

        throw new IOException("the mail server closed the connection");
    }
}
