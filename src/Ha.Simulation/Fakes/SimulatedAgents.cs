using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Fakes;

/// <summary>The simulated resource agents of one daemon on one host. They start no processes and only update the host's
/// <see cref="SimulatedHostTruth"/>. Like real agent processes, their calls continue while the daemon is
/// suspended.</summary>
internal sealed class SimulatedAgents(
    SimulatedScheduler scheduler, SimulatedHostTruth host, Random random, Func<AgentFaults> faults,
    IAgentChecker checker, SimulatedWorld world)
    : IResourceAgents
{
    private readonly HashSet<string> _devices = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var now = faults();
        var boot = host.Boots;
        var longest = request.Interval > TimeSpan.Zero && now.MaxMonitorDuration > now.MaxDuration
            ? now.MaxMonitorDuration : now.MaxDuration;
        var took = TimeSpan.FromMilliseconds(1) + (longest * random.NextDouble())
            + (request.Action == OperationName.Stop ? now.StopDelay : TimeSpan.Zero);
        checker.AgentBegins(host.Name, request);
        if (request.Agent.IsFencing)
        {
            // Starting a fence device only means monitoring it from this host. Several hosts may do so at once, so
            // devices are not added to the host's running resources.
            await scheduler.Delay(took, CancellationToken.None);
            _ = request.Action == OperationName.Stop ? _devices.Remove(request.ResourceId)
                : request.Action == OperationName.Start && _devices.Add(request.ResourceId);
            return End(request, new AgentResult(
                OperationStatus.Done, request.Action != OperationName.Monitor || _devices.Contains(request.ResourceId) ? 0 : 7, "", took));
        }

        var mayHaveRun = host.Started.BeforeOperation(request);
        if (now.Unrunnable.Contains(InstanceId.ResourceOf(request.ResourceId)))
        {
            await scheduler.Delay(TimeSpan.FromMilliseconds(1), CancellationToken.None);
            return End(request, IsAlive(boot, cancel)
                ? host.Started.AfterOperation(request, AgentResult.NotRun(4, "the agent is not executable"), mayHaveRun)
                : Gone(took));
        }

        var named = $"{request.Action} {InstanceId.ResourceOf(request.ResourceId)}";
        if (now.Hanging.Contains(named))
        {
            await scheduler.Delay(request.Timeout, CancellationToken.None);
            return End(request, IsAlive(boot, cancel)
                ? new AgentResult(OperationStatus.Timeout, 1, "the agent hung", request.Timeout)
                : Gone(took));
        }

        if (random.Next(100) < now.HangPercent)
        {
            var mayWork = random.Next(2) == 0 && request.Action is OperationName.Start or OperationName.Promote;
            await scheduler.Delay(request.Timeout * random.NextDouble(), CancellationToken.None);
            if (mayWork && IsAlive(boot, cancel))
            {
                Change(request);
            }

            await scheduler.Delay(request.Timeout * 0.5, CancellationToken.None);
            return End(request, IsAlive(boot, cancel)
                ? new AgentResult(OperationStatus.Timeout, 1, "the agent timed out", request.Timeout)
                : Gone(took));
        }

        await scheduler.Delay(took, CancellationToken.None);
        return End(request, IsAlive(boot, cancel)
            ? host.Started.AfterOperation(request, ResultOf(request, now, took), mayHaveRun)
            : Gone(took));
    }

    private static AgentResult Gone(TimeSpan took) => new(OperationStatus.Cancelled, 1, "the host is down", took);

    private bool IsAlive(int boot, CancellationToken cancel) =>
        !cancel.IsCancellationRequested && host.IsPowered && host.Boots == boot;

    private AgentResult End(AgentRequest request, AgentResult result)
    {
        checker.AgentEnds(host.Name, request, result);
        return request.Agent == LiveScenario.ReloadingAgent
            ? result with { RestartParameters = [LiveScenario.Identity] } : result;
    }

    private AgentResult ResultOf(AgentRequest request, AgentFaults now, TimeSpan took)
    {
        var runs = host.Running.Contains(request.ResourceId);
        switch (request.Action)
        {
            case not OperationName.Start when host.RunsOtherInstance(request):
                return new AgentResult(
                    OperationStatus.Done, request.Action is OperationName.Stop or OperationName.Notify ? 0 : 7, "", took);
            case OperationName.MigrateTo:
                return new AgentResult(OperationStatus.Done, Migrate(request, now) ? 0 : 1, "", took);
            case OperationName.Promote or OperationName.Demote or OperationName.MigrateFrom or OperationName.ReloadAgent
                when !runs:
                return new AgentResult(OperationStatus.Done, 7, "not running", took);
            case OperationName.Start or OperationName.Promote when random.Next(100) < now.StartFailPercent:
                if (random.Next(2) == 0)
                {
                    Change(request);
                }

                return new AgentResult(OperationStatus.Done, 1, "simulated start failure", took);
            case OperationName.Start when random.Next(100) < now.FalseStartPercent:
                return new AgentResult(OperationStatus.Done, 0, "", took);
            case OperationName.Stop when random.Next(100) < now.StopFailPercent && runs:
                return new AgentResult(OperationStatus.Done, 1, "simulated stop failure", took);

            // The end of the faults also ends the falsely stopped resources, so a slow stop must not add one later.
            case OperationName.Stop when random.Next(100) < now.FalseStopPercent && runs
                && faults() != AgentFaults.None:
                host.FalselyStopped.Add(request.ResourceId);
                return new AgentResult(OperationStatus.Done, 0, "", took);
            case OperationName.Monitor when runs && now.FailingResource.Length > 0 && InstanceId.ResourceOf(
                request.ResourceId) == now.FailingResource:
                return new AgentResult(OperationStatus.Done, 1, "simulated monitor failure", took);
            case OperationName.Monitor:
                return runs && request.Interval > TimeSpan.Zero && random.Next(1000) < now.MonitorFailPerMille
                    ? new AgentResult(OperationStatus.Done, 1, "simulated monitor failure", took)
                    : new AgentResult(OperationStatus.Done, MonitorExitCode(request.ResourceId), "", took);
            default:
                Change(request);
                return new AgentResult(OperationStatus.Done, 0, "", took);
        }
    }

    // As with a virtual machine, migrate_to moves the resource, and migrate_from only checks that it has arrived. A
    // migration can fail before or after the move.
    private bool Migrate(AgentRequest request, AgentFaults now)
    {
        var target = world[request.Meta["migrate_target"]];
        if (!host.Running.Contains(request.ResourceId) || !target.IsPowered || random.Next(100) < now.StartFailPercent)
        {
            return false;
        }

        host.Stop(request.ResourceId);
        target.StartedBy[request.ResourceId] = host.StartedBy.GetValueOrDefault(request.ResourceId) ?? request;
        target.Start(request.ResourceId);
        checker.ResourceStarted(target.Name, request.ResourceId);
        return random.Next(100) >= now.StartFailPercent;
    }

    private int MonitorExitCode(string resource) =>
        host.Promoted.Contains(resource) ? 8 : host.Running.Contains(resource) ? 0 : 7;

    private void Change(AgentRequest request)
    {
        switch (request.Action)
        {
            case OperationName.ReloadAgent:
                host.StartedBy[request.ResourceId] = request;
                break;
            case OperationName.Start:
                // Starting a service that is already running changes nothing.
                if (!host.Running.Contains(request.ResourceId) || host.RunsOtherInstance(request))
                {
                    host.StartedBy[request.ResourceId] = request;
                }

                host.Start(request.ResourceId);
                checker.ResourceStarted(host.Name, request.ResourceId);
                break;
            case OperationName.Stop:
                host.Stop(request.ResourceId);
                break;
            case OperationName.Promote when host.Running.Contains(request.ResourceId):
                host.Promote(request.ResourceId, isPromoted: true);
                checker.ResourceStarted(host.Name, request.ResourceId);
                break;
            case OperationName.Demote:
                host.Promote(request.ResourceId, isPromoted: false);
                break;
        }
    }
}

/// <summary>Receives the activity of simulated resource agents, for the invariant checkers.</summary>
internal interface IAgentChecker
{
    void AgentBegins(string host, AgentRequest request);

    void AgentEnds(string host, AgentRequest request, AgentResult result);

    void ResourceStarted(string host, string resource);
}
