using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Daemon.Alerts;

/// <summary>Keeps root from running an alert program that another user can modify or replace. That user would become
/// root at the next event.</summary>
internal static class AlertProgramChecks
{
    private const string Fix = "make root the owner of the program and its directories, and remove write access for others";
    private const string PacemakerUser = "hacluster";
    private const string NoResponse = "the program's file system does not respond";

    private static uint TrustedUser => ScriptAccount.Find(PacemakerUser)?.UserId ?? 0;

    /// <summary>Returns the command for a program that is not refused. One that Pacemaker's user can modify, as in
    /// /var/lib/pacemaker, runs as that user.</summary>
    public static IReadOnlyList<string> CommandFor(string program) =>
        ScriptSecurity.Problem([Path.GetFullPath(program)]) is not null
        && ScriptAccount.Prepare(PacemakerUser, [program], out var command).Length == 0 ? command : [program];

    /// <summary>Returns why this process must not run the program; empty if it may.</summary>
    public static string Refusal(string program) =>
        Problem(program) is { } problem ? $"ha refused to run the alert program {program} as root, because {problem}; {FixFor(problem)}" : "";

    /// <summary>Returns a warning for each alert whose program would be refused on this host.</summary>
    public static IReadOnlyList<Diagnostic> Check(Configuration configuration)
    {
        var diagnostics = new DiagnosticList();
        foreach (var alert in configuration.Alerts.Where(alert => alert.Path.StartsWith('/')))
        {
            if (Problem(alert.Path) is { } problem)
            {
                diagnostics.Warning(
                    "HA2155", new Position(alert.Origin.File ?? "", alert.Origin.Line, alert.Origin.Column),
                    $"the program of alert '{alert.Id}' will not be run, because {problem}", FixFor(problem));
            }
        }

        return diagnostics.Items;
    }

    private static string? Problem(string program)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            return null;
        }

        // A slow directory server must not count as a file system that does not respond.
        var trusted = TrustedUser;
        return StatWithTimeout.Try(
            program, () => ScriptSecurity.Problem([Path.GetFullPath(program)], trusted), out var problem)
            ? problem : NoResponse;
    }

    private static string FixFor(string problem) =>
        problem == NoResponse ? "check that file system, or move the program to a local disk" : Fix;
}
