using Ha.Actors.Execution;
using Ha.Actors.Messaging;
using Ha.Api.Replies;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Hosts;

/// <summary>Shuts this daemon down together with others, for <c>ha cluster stop</c>, <c>dissolve</c> and
/// <c>leave</c>.</summary>
/// <remarks>The daemon stays until all of them have committed their clean shutdown. Otherwise the last ones would lose
/// quorum first, and would be fenced if the others started again without them.</remarks>
/// <param name="settings">This node's settings.</param>
/// <param name="node">This node.</param>
/// <param name="leave">Begins a clean shutdown.</param>
internal sealed class JointShutdown(NodeSettings settings, INodeGateway node, Func<Task> leave)
{
    private static readonly TimeSpan s_othersTimeout = TimeSpan.FromSeconds(20);

    // Lets a client see the procedure's last step before the daemon closes its sockets.
    private static readonly TimeSpan s_answerDelay = TimeSpan.FromSeconds(2);

    private volatile IReadOnlyList<string>? _together;
    private volatile bool _isDissolving;
    private volatile bool _isClean;
    private volatile bool _keepsRunning;

    /// <summary>Prepares this host's services to run without the cluster, and returns an error message.</summary>
    public Func<Task<string>> HandBack { get; set; } = static () => Task.FromResult("");

    public bool HasBegun => _together is not null;

    private bool MayDissolve => _keepsRunning || LeaveMachine.Remaining(node.View.Cib, settings.Name).Count == 0;

    /// <summary>Begins the shutdown. A repeated request does nothing, because a second shutdown signal would make the
    /// daemon exit at once.</summary>
    public async Task<HostAnswer> Begin(HostRequest request, CancellationToken cancel)
    {
        var isDissolving = request.Kind == HostRequestKind.Dissolve;
        _keepsRunning |= Procedure.RunningStop(node.View.Cib) is { Kind: ProcedureNames.ClusterHandBack };
        if (isDissolving && !MayDissolve)
        {
            return new HostAnswer(settings.Name, HostAnswer.Failed, "The node cannot leave the cluster until its resources have stopped. Run 'ha status' to see which resources still run.");
        }

        if (Interlocked.Exchange(ref _together, request.Nodes) is not null)
        {
            return new HostAnswer(settings.Name, HostAnswer.Ok);
        }

        // The command returns once no daemon listens, and the administrator may then start the units at once.
        if (isDissolving && await HandBack() is [_, ..] problem)
        {
            _together = null;
            return new HostAnswer(settings.Name, HostAnswer.Failed, $"{settings.Name} cannot hand its services back: {problem.TrimEnd('.')}.");
        }

        _isDissolving = isDissolving;
        if (!OwnService.IsThisProcess)
        {
            _ = leave();
        }
        else if ((isDissolving && !await OwnService.Disable(cancel)) || !await OwnService.Stop(cancel))
        {
            (_together, _isDissolving) = (null, false);
            return new HostAnswer(settings.Name, HostAnswer.Failed, $"systemctl could not stop ha.service. Check 'systemctl status ha' on {settings.Name}.");
        }

        return new HostAnswer(settings.Name, HostAnswer.Ok) { Changed = true };
    }

    /// <summary>Waits for the other nodes, after this node has shut down cleanly.</summary>
    public async Task WaitForOthers()
    {
        _isClean = true;
        if (_together is not { } nodes)
        {
            return;
        }

        using var limit = new CancellationTokenSource(EngineTiming.Scale(s_othersTimeout, node.View.DetectionTime));
        for (var next = node.NextChange(limit.Token);
            !limit.IsCancellationRequested && node.View.IsActive
                && nodes.Any(name => node.View.Cib.Status.Find(name) is { IsProcessUp: true });
            next = node.NextChange(limit.Token))
        {
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.Delay(s_answerDelay, TimeProvider.System);
    }

    /// <summary>Moves the cluster's files aside if it was dissolved. Call this after closing them.</summary>
    /// <returns>A message for the journal; empty if the cluster was not dissolved.</returns>
    public string Finish()
    {
        if (!_isDissolving)
        {
            return "";
        }

        var (directory, error) = _isClean && MayDissolve
            ? ClusterState.MoveAside(settings, "dissolved") : ("", "the ha daemon did not shut down cleanly");
        return error.Length == 0
            ? $"The cluster is dissolved (permanently stopped). This host's cluster key, node list and state are now in {directory}."
            : $"'ha cluster dissolve' did not finish on this host. The cluster key, node list and state were not all moved to a backup directory in {settings.StateDirectory} ({error}). "
                + "To finish, fix any file error and run 'ha cluster leave' on this host, which moves the remaining files.";
    }
}
