using Akka.Actor;
using Ha.Actors.Execution;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Actors.Readiness;

/// <summary>The part of the actor that has the executor probe for second copies; see
/// <see cref="CopyProbeRules"/>.</summary>
public sealed partial class ReadinessActor
{
    private Dictionary<string, CopyProbes> _copyProbes = new(StringComparer.Ordinal);
    private Cib? _copyProbesFor;
    private CopyProbes? _probing;
    private TimeSpan _nextCopyProbeAt;

    private void FollowCopies()
    {
        if (_view is { Cib: var cib } && !ReferenceEquals(cib, _copyProbesFor))
        {
            (_copyProbesFor, _copyProbes) =
                (cib, CopyProbeRules.Follow(_copyProbes, cib, _view.Self, _primitives.Values));
        }
    }

    private void ProbeForCopies()
    {
        if (_probing is not null || Context.Now < _nextCopyProbeAt || _view is not { IsActive: true })
        {
            return;
        }

        FollowCopies();
        if (CopyProbeRules.Next(_copyProbes.Values, Context.Now) is { } next)
        {
            (_probing, _nextCopyProbeAt) = (next, Context.Now + CopyProbeRules.Pause);
            executor.Tell(new ExecutorMessage.CallForCopy(next.Setting.Primitive, OperationName.Monitor));
        }
    }

    private void OnCopyCall(CopyCallEnded ended)
    {
        var id = ended.ResourceId;
        FollowCopies();
        var state = _copyProbes.GetValueOrDefault(id);
        if (ended.Action == OperationName.Stop && state is not null)
        {
            // The copy counts as stopped unless further probes find it.
            _copyProbes[id] = state with { DueAt = Context.Now, Sightings = 0 };
        }
        else if (ended.Action == OperationName.Monitor)
        {
            if (state is not null && state.Setting == _probing?.Setting)
            {
                _copyProbes[id] = CopyProbeRules.After(state, ended.ExitCode, Context.Now);
                Request(state.Sightings + _copyProbes[id].Sightings > 0 ? [id] : []);
            }

            _probing = null;
        }
    }

    // Clients may have learned the MAC address of the other node. The port announces only what this host has.
    private void AnnounceAfterCopies(NodeState? other)
    {
        foreach (var address in
            from entry in ResourceReadiness.Report.Of(other) ?? default
            where entry.Value.SecondCopy == ReadinessStates.CopyStopped && _primitives.ContainsKey(entry.Key)
            from one in VirtualAddresses.Of(_primitives[entry.Key])
            select one)
        {
            _ = ports.Network?.Announce(address);
        }
    }

    private ReadinessInput WithCopyProbes(ReadinessInput input)
    {
        if (_copyProbes.GetValueOrDefault(input.Primitive.Id) is not { Sightings: > 0 })
        {
            return input;
        }

        FollowCopies();
        var state = _copyProbes.GetValueOrDefault(input.Primitive.Id);
        return input with
        {
            Found = input.Found with { IsRunning = input.Found.IsRunning || CopyProbeRules.HasCopy(state) },
            HasDoubtfulCopy = CopyProbeRules.HasDoubtfulCopy(state, input.Cib, input.Self),
        };
    }
}
