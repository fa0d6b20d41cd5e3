using Akka.Actor;
using Ha.Actors.Readiness;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;

namespace Ha.Daemon.Hosting;

/// <summary>Keeps virtual IPs from expiring between one daemon and the next, and reports on their links.</summary>
internal sealed partial class NodeHost
{
    private bool _hasAdoptedAddresses;

    // Runs on the first state that has a configuration, which comes from the local log and needs no quorum.
    private void AdoptAddressesOnce()
    {
        if (_hasAdoptedAddresses || View.Cib.Revision == 0)
        {
            return;
        }

        _hasAdoptedAddresses = true;
        foreach (var probe in InheritedAddresses.Probes(View.Cib, _settings.Name, _definitions))
        {
            _ = _builtIn.Find<VipAgent>()?.Run(probe, CancellationToken.None);
        }
    }

    private async Task<bool> ClearLinkFailures(string resource) => View.IsActive && await Propose(
        new CibChange.ForgetFailures(_settings.Name, resource), _settings.Name, s_statusTimeout, CancellationToken.None)
        is ChangeOutcome.Ok or ChangeOutcome.Fail { IsLate: false };

    private async Task PublishReadiness(string resource)
    {
        var proposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node?.Tell(new ObserveNow(resource, proposed.SetResult));
        await proposed.Task.WaitAsync(s_statusTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // A managed address keeps its short lifetime, so that it disappears if a restarting daemon never returns.
    private void KeepUnmanagedAddresses()
    {
        if (InheritedAddresses.Probes(View.Cib, _settings.Name, _definitions)
            .All(probe => MaintenanceRules.IsUnmanaged(View.Cib, probe.ResourceId, _settings.Name)))
        {
            _builtIn.Find<VipAgent>()?.KeepWithoutDaemon();
        }
    }
}
