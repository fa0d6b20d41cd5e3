using Ha.Api;
using Ha.Api.Views;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Commands.Changes;

/// <summary>Warns if leaving maintenance mode would fence a node or have no effect, or if a drain or manual fencing
/// would stop a service. At a terminal it asks for confirmation.</summary>
internal static class DisruptionPrompt
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns why the command must end here, or null to send the change.</summary>
    public static async Task<string?> Refusal(
        Invocation call, NodeClient client, Cib cib, CibChange change, long now, CancellationToken cancel)
    {
        if (ResumeView.StillPaused(cib, change) is { } note)
        {
            call.Note($"Warning: {note}");
        }

        // A script may resume right after it has started a daemon, so that daemon gets its usual time to join.
        var began = TimeProvider.System.GetTimestamp();
        while (!call.Interactive && ResumeView.WithoutDaemon(cib, change, now) is [var node, ..])
        {
            if (TimeProvider.System.GetElapsedTime(began).TotalSeconds >= PolicyEngine.DaemonGraceSeconds)
            {
                return $"This command would get {node} fenced, because ha is not running there, so the cluster could not monitor or stop that node's resources when it manages them again. "
                    + "Run 'systemctl start ha' on that host first, or repeat your original command with --yes to proceed anyway.";
            }

            await Task.Delay(s_pollInterval, TimeProvider.System, cancel);
            cib = (await client.ReadCib(cancel)).Cib ?? cib;
        }

        var warning = Warning(cib, change, now);
        if (warning.Length > 0 && !call.Interactive)
        {
            call.Note($"Warning: {warning.TrimEnd()}");
        }

        return warning.Length == 0 || !call.Interactive || call.Confirm(warning) ? null : "Canceled. Nothing was changed.";
    }

    /// <summary>Returns the fencing and the outages that the change causes, each as a sentence and a space.</summary>
    public static string Warning(Cib cib, CibChange change, long now)
    {
        var warning = string.Concat(PreviewView.FencedOnResume(cib, change, now)
            .Select(node => $"{node} will be fenced, because {PreviewView.WhyFenced(cib, node)}. "));
        warning += PreviewView.StoppedByDrain(cib, change, now) is [_, ..] stopped
            ? $"No other node can run {string.Join(", ", stopped)}, so draining the node (putting it in standby) causes an outage. " : "";
        warning += PreviewView.QuorumLoss(cib, change) is { } loss ? $"{loss} " : "";
        warning += TrafficWarnings.Of(cib, change);
        return warning + (change is not CibChange.SetAttribute { Name: "standby", Value: not null } drain ? ""
            : string.Concat(DatabaseView.BlockedWithout(cib, drain.Node).Select(database =>
                $"Writes to {database} will be blocked while {drain.Node} is drained (in standby), because too few replicas remain. ")));
    }
}
