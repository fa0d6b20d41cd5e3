using System.Globalization;
using System.Net;
using System.Net.Mail;
using System.Net.Mime;
using System.Text;
using Ha.Api;
using Ha.Vrrp.Notify;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The child process of <see cref="MailAlert"/>, which sends one email over plain SMTP.</summary>
/// <remarks>It is not in Ha.Vrrp, because the real-time process compiles that assembly's code in advance.</remarks>
internal static class MailCommand
{
    /// <inheritdoc cref="MailAlert.Verb"/>
    public const string Verb = MailAlert.Verb;

    private const int Port = 25;

    /// <summary>Sends the email that the arguments after <see cref="Verb"/> describe.</summary>
    public static int Run(string[] words, TextWriter error)
    {
        if (words is not [var server, var subject, var text, var from, .. { Length: > 0 } recipients])
        {
            error.WriteLine($"ha: '{Verb}' was given invalid arguments. Virtual routers use this internal command to send alerts. Do not run it by hand.");
            return ExitCode.Usage;
        }

        try
        {
            var parts = server.Split(':');
            using var client = new SmtpClient(
                parts[0],
                parts.Length > 1 && int.TryParse(parts[1], CultureInfo.InvariantCulture, out var port) ? port : Port);
            using var mail = new MailMessage(
                WithDomain(from, Dns.GetHostName()),
                string.Join(", ", recipients.Select(recipient => WithDomain(recipient, "localhost"))), subject, text)
            {
                BodyEncoding = Encoding.UTF8,
                BodyTransferEncoding = TransferEncoding.EightBit,
            };
            client.Send(mail);
            return ExitCode.Ok;
        }
        catch (Exception e) when (e is SmtpException or FormatException or ArgumentException
            or InvalidOperationException)
        {
            error.WriteLine(e.GetBaseException().Message);
            return ExitCode.Failed;
        }
    }

    // SmtpClient refuses a bare user name such as root, which relays accept.
    private static string WithDomain(string address, string domain) =>
        address.Contains('@', StringComparison.Ordinal) ? address : $"{address}@{domain}";
}
