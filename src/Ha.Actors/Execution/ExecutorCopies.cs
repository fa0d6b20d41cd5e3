using Akka.Actor;
using Akka.Event;
using Ha.Actors.Readiness;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that probes for a second copy and stops it; see
/// <see cref="SecondCopyRules"/>.</summary>
public sealed partial class ExecutorActor
{
    // The resources whose agent is being called for a second copy, each with the means to end a probe.
    private readonly Dictionary<string, CancellationTokenSource?> _copyCalls = new(StringComparer.Ordinal);

    private void CallForCopy(Primitive primitive, string action)
    {
        var (id, caller) = (primitive.Id, Sender);
        var skipped = new CopyCallEnded(id, action, null);
        var isIdle = !_queued.ContainsKey(id) && !_copyCalls.ContainsKey(id)
            && _running.Values.All(running => running.ResourceId != id);

        // A resource with a definition is arriving in a live migration.
        if (!isIdle || _view is not { IsActive: true, Cib: var cib } || SecondCopyRules.IsPaused(cib, _self, id)
            || !SecondCopyRules.WouldBeSecond(cib, _self, primitive) || _leave is not null
            || _ports.Started.Find(id) is { IsArriving: true })
        {
            caller.Tell(skipped);
            return;
        }

        if (action == OperationName.Stop)
        {
            _log.Warning($"Stopping {id} on this node. It was started here outside the cluster, and already runs on another node. Use 'ha restart {id}' to restart it.");
        }

        var request = new AgentRequest
        {
            Agent = primitive.Agent!,
            ResourceId = id,
            Action = action,
            Timeout = UnplannedCalls.TimeoutOf(cib.Configuration, primitive, action),
            Parameters = UnplannedCalls.ParametersOf(cib, _self, primitive, Now),
            Node = _self,
            Expected = action == OperationName.Stop ? OcfExit.Ok : OcfExit.NotRunning,
        };
        var source = _copyCalls[id] =
            action == OperationName.Stop ? null : CancellationTokenSource.CreateLinkedTokenSource(_ports.End);
        var end = source?.Token ?? _ports.End;
        Context.Run(
            () => RunAgent(request, end),
            result => new ExecutorMessage.CalledForCopy(skipped with { ExitCode = result.ExitCode }, caller),
            _ => new ExecutorMessage.CalledForCopy(skipped, caller));
    }

    // A failover must not wait for a probe that hangs, so that one is ended.
    private bool AwaitsCopyCall(string id)
    {
        if (_copyCalls.TryGetValue(id, out var probe) && _queued.ContainsKey(id))
        {
            probe?.Cancel();
        }

        return _copyCalls.ContainsKey(id);
    }

    private void OnCalledForCopy(ExecutorMessage.CalledForCopy called)
    {
        _copyCalls.Remove(called.Result.ResourceId, out var probe);
        using (probe)
        {
            called.Caller.Tell(
                probe is { IsCancellationRequested: true } ? called.Result with { ExitCode = null } : called.Result);
        }

        RunNext(called.Result.ResourceId);
    }
}
