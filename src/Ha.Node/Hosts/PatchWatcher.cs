using Ha.Api;
using Ha.Api.Views;
using Ha.Node.Api;
using Ha.Node.Settings;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Node.Hosts;

/// <summary>Carries out the daemon's part of <c>ha node patch</c>; see <see cref="PatchRules"/>.</summary>
internal sealed class PatchWatcher(NodeSettings settings, INodeGateway node, Action<string> warn)
{
    // A service that fails right after its start must not let the next node begin.
    private const int ReadySamples = 5;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Runs until it is canceled. It is idle while no node is being patched.</summary>
    public async Task Run(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await Follow(cancel);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                warn($"The ha daemon on {settings.Name} could not check or record the progress of 'ha node patch', and will retry in {s_retryDelay.TotalSeconds:0} s: {e.Message}");
                await Task.Delay(s_retryDelay, TimeProvider.System, cancel);
            }
        }
    }

    private async Task Follow(CancellationToken cancel)
    {
        var time = TimeProvider.System;
        for (var ready = 0; ; await Task.Delay(s_interval, time, cancel))
        {
            var (next, view, now) = (node.NextChange(cancel), node.View, time.GetUtcNow().ToUnixTimeSeconds());
            if (PatchLock.Of(view.Cib) is not { Phase: not PatchPhase.Failed } held)
            {
                ready = 0;
                await next;
                continue;
            }

            var isReady = held is { Phase: PatchPhase.Returning } && held.Node == view.Self
                && StatusView.Of(view, PolicyEngine.Plan(view.Cib, now), now, node.Local) is var status
                && PatchRules.WhyNotReady(status) is null;
            ready = isReady ? ready + 1 : 0;
            var hasRebooted = !File.Exists(PatchRules.RebootMarkerOf(settings.Socket));
            if (PatchRules.Next(view, hasRebooted, ready >= ReadySamples, now, HostBoot.CurrentName) is { } change)
            {
                await node.Propose(change, settings.Name, ApiLimits.ChangeDeadline, cancel);
            }
        }
    }
}
