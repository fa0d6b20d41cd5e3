using System.Collections.Immutable;

namespace Ha.Actors.Replication;

/// <summary>What a node has asked the others of its epoch, and who has answered.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="Number">Of the last call.</param>
/// <param name="Calls">When each was sent.</param>
/// <param name="HeardAt">When the last call was sent that a node has answered.</param>
public sealed record ContactState(
    long Epoch, long Number, ImmutableSortedDictionary<long, TimeSpan> Calls,
    ImmutableSortedDictionary<uint, TimeSpan> HeardAt)
{
    /// <summary>Nothing asked.</summary>
    public static ContactState None { get; } = new(
        0, 0, ImmutableSortedDictionary<long, TimeSpan>.Empty, ImmutableSortedDictionary<uint, TimeSpan>.Empty);
}

/// <summary>When did a majority last hear this node: pure. Whoever answers is in the same epoch at that moment, and
/// promises no other one before it: so an epoch without this node begins later than what is known here.</summary>
public static class ContactMachine
{
    // Answers that come later than that many calls say nothing worth knowing.
    private const int MostCalls = 64;

    /// <summary>The next call.</summary>
    public static (ContactState Next, ClusterMessage.Call Call) Ask(ContactState state, long epoch, TimeSpan now)
    {
        // Numbers go on: an answer to a call of an earlier epoch answers none of this one.
        var number = state.Number + 1;
        var known = state.Epoch == epoch ? state : ContactState.None;
        return (
            new ContactState(epoch, number, known.Calls.Remove(number - MostCalls).Add(number, now), known.HeardAt),
            new ClusterMessage.Call(epoch, number));
    }

    /// <summary>A node says which calls it has heard.</summary>
    public static ContactState Heard(ContactState state, uint self, uint sender, ClusterMessage.Heard heard)
    {
        foreach (var call in heard.Calls)
        {
            if (heard.Epoch == state.Epoch && call.Node == self && state.Calls.TryGetValue(call.Number, out var at)
                && (!state.HeardAt.TryGetValue(sender, out var before) || before < at))
            {
                return state with { HeardAt = state.HeardAt.SetItem(sender, at) };
            }
        }

        return state;
    }

    /// <summary>When the last call was sent that enough nodes have answered: as many as must have a change on disk
    /// before it counts.</summary>
    /// <returns>Null where none was.</returns>
    public static TimeSpan? LastAt(ReplicaState replica, ContactState state)
    {
        if (replica is not { Phase: ReplicaPhase.Working { Start: not null } working, Local: { } local }
            || working.Epoch != state.Epoch)
        {
            return null;
        }

        var holders = new List<uint> { local.NodeId };
        if (VoteChecks.IsCommitted(replica, holders, working))
        {
            return state.Calls.IsEmpty ? null : state.Calls[state.Number];
        }

        foreach (var (node, at) in state.HeardAt.OrderByDescending(heard => heard.Value).ThenBy(heard => heard.Key))
        {
            holders.Add(node);
            if (VoteChecks.IsCommitted(replica, holders, working))
            {
                return at;
            }
        }

        return null;
    }
}
