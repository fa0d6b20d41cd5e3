using Akka.Event;
using Ha.Actors.Readiness;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that stops a second copy; see <see cref="SecondCopyRules"/>.</summary>
public sealed partial class ExecutorActor
{
    // The resources whose second copy is being stopped. Their other operations wait.
    private readonly HashSet<string> _stoppingCopies = new(StringComparer.Ordinal);

    private void StopSecondCopy(Primitive primitive)
    {
        var id = primitive.Id;
        var isIdle = !_queued.ContainsKey(id) && _running.Values.All(running => running.ResourceId != id);
        if (!isIdle || _view is not { IsActive: true, Cib: var cib } || SecondCopyRules.IsPaused(cib, _self, id)
            || !SecondCopyRules.WouldBeSecond(cib, _self, primitive) || !_stoppingCopies.Add(id))
        {
            return;
        }

        _log.Warning($"Stopping {id} on this node. It was started here outside the cluster, and already runs on another node. Use 'ha restart {id}' to restart it.");
        var request = new AgentRequest
        {
            Agent = primitive.Agent!, ResourceId = id, Action = OperationName.Stop, Timeout = DefaultTimeouts.General,
            Node = _self,
        };
        var ended = new ExecutorMessage.SecondCopyStopped(id);
        Context.Run(() => RunAgent(request, _ports.End), _ => ended, _ => ended);
    }

    private void OnSecondCopyStopped(string id)
    {
        _stoppingCopies.Remove(id);
        RunNext(id);
    }
}
