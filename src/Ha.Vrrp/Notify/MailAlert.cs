using System.Collections;
using System.Runtime.InteropServices;
using Ha.Hocon;
using Ha.Resources.Linux.Processes;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Notify;

/// <summary>Sends an email about a role change through a child process.</summary>
/// <remarks>In the real-time process, a mail library would stay in locked memory, and the replies of a faulty relay
/// could cause garbage collections, which pause VRRP advertisements.</remarks>
internal static class MailAlert
{
    /// <summary>The child's first argument, which is not part of the command tree. The server, the subject, the text,
    /// the sender and the recipients follow.</summary>
    public const string Verb = "send-mail";

    /// <summary>Sends the email.</summary>
    /// <exception cref="IOException">The email did not reach all recipients.</exception>
    public static async Task Send(VrrpAlerts alerts, string host, RoleChange change, CancellationToken limit)
    {
        limit.ThrowIfCancellationRequested();
        var program = Path.Combine(AppContext.BaseDirectory, "ha");
        string[] words =
        [
            Verb, alerts.SmtpServer, $"{change.Router} on {host}: {RoleChange.RoleName(change.To)}", change.Describe(),
            alerts.SmtpFrom, .. alerts.SmtpTo,
        ];
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(pair => (string)pair.Key, pair => $"{pair.Value}", StringComparer.Ordinal);
        var end = await ChildProcess.Run(
            program, [program, .. words.Select(PlainText.Line)], environment, "", TimeSpan.MaxValue, limit, 0);
        if (end.ExitCode != 0)
        {
            limit.ThrowIfCancellationRequested();
            throw new IOException(
                end.SpawnError != 0 ? $"{program} cannot be started ({Marshal.GetPInvokeErrorMessage(end.SpawnError)})"
                : end.Errors.Trim() is { Length: > 0 } error ? error : "the process that sends it was killed");
        }
    }
}
