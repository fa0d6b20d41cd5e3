using Ha.Actors.Fencing;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Replication;

/// <summary>Whether the remaining nodes go on managing resources after hosts have failed.</summary>
public enum LossOutcome
{
    /// <summary>They fence the failed hosts if fencing is enabled, and recover their resources.</summary>
    Continues,

    /// <summary>The engine reports no quorum, so they do not try to form an epoch.</summary>
    EngineWithoutQuorum,

    /// <summary>They have less than half of the votes.</summary>
    Minority,

    /// <summary>They have half of the votes, and do not fence the other half.</summary>
    HalfWithoutFencing,

    /// <summary>None of them has a device with which it can fence a failed host.</summary>
    NoFenceDevice,
}

/// <summary>Predicts a formation for a cluster that does not run yet, by asking the rules that
/// <see cref="FormationMachine"/> and the fencer use. Every fence device is assumed to work.</summary>
/// <param name="configuration">The cluster's configuration.</param>
/// <param name="nodes">The engine's node list.</param>
/// <param name="now">Unix time in seconds.</param>
public sealed class LossForecast(Configuration configuration, ValueList<LinkNode> nodes, long now)
{
    private readonly Cib _cib = Cib.Empty with { Configuration = configuration };
    private readonly Dictionary<string, ValueList<string>> _forbidden = new(StringComparer.Ordinal);

    /// <summary>Returns what follows when the last of these hosts fails.</summary>
    /// <param name="lost">The hosts in the order of their failure. The cluster has recovered from all but the
    /// last.</param>
    /// <param name="isEngineQuorate">True if the engine reports quorum for the remaining hosts.</param>
    public LossOutcome After(ValueList<string> lost, bool isEngineQuorate)
    {
        if (!isEngineQuorate)
        {
            return LossOutcome.EngineWithoutQuorum;
        }

        var state = ReplicaMachine.Start(new ReplicaLog { Cib = _cib }, "", TimeSpan.Zero) with { Nodes = nodes };
        var remaining = nodes.Select(node => node.NodeId).Where(id => !lost.Contains(state.NameOf(id))).ToList();
        if (!VoteChecks.MayForm(state, remaining, [.. lost.Select(BasisEntry.Stopped)]))
        {
            return LossOutcome.Minority;
        }

        var isForEpoch = !VoteChecks.MayForm(state, remaining, []) && !StoreWitness.IsOn(configuration);
        if (isForEpoch && !UnfencedPair.IsOn(configuration)
            && FormationChecks.WhyNotFenced(state, _cib, lost[^1]).Length > 0)
        {
            return LossOutcome.HalfWithoutFencing;
        }

        return !configuration.IsFencingEnabled || CanFence(remaining.Select(state.NameOf), lost[^1], isForEpoch)
            ? LossOutcome.Continues : LossOutcome.NoFenceDevice;
    }

    private bool CanFence(IEnumerable<string> executors, string target, bool isForEpoch) => executors.Any(node =>
    {
        if (!_forbidden.TryGetValue(node, out var forbidden))
        {
            _forbidden[node] = forbidden = FencingFacts.ForbiddenDevices(_cib, node, now);
        }

        var plan = isForEpoch ? FencingMachine.PlanForEpoch(configuration, target, "reboot", forbidden)
            : FencingMachine.Plan(configuration, target, "reboot", forbidden);
        return !plan.Steps.IsEmpty;
    });
}
