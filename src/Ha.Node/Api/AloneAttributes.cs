using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Node.Api;

/// <summary>Buffers node attributes that agents set while this node has no quorum. Nothing can be committed then, and
/// an agent that is stopping a service must not block. Local queries see the buffered values, which are committed once
/// the node is in an active epoch again.</summary>
internal sealed class AloneAttributes(INodeGateway node, ApiChanges changes)
{
    private readonly Lock _lock = new();
    private ValueList<Kept> _kept = [];

    /// <summary>True if the change must be buffered: it sets an attribute of this node, and either there is no quorum
    /// or an older value is still buffered. In the second case, bypassing the buffer would let the older value be
    /// committed last and win.</summary>
    public bool Takes(CibChange change)
    {
        if (change is not CibChange.SetAttribute set || set.Node != node.View.Self)
        {
            return false;
        }

        lock (_lock)
        {
            return node.View.Epoch is EpochState.Inactive { IsQuorate: false } || _kept.Any(old => old.IsAbout(set));
        }
    }

    /// <summary>Returns the CIB with the buffered changes applied.</summary>
    public Cib With(Cib cib)
    {
        lock (_lock)
        {
            return _kept.Aggregate(cib, (changed, one) => CibChanges.Apply(changed, one.Set).Cib);
        }
    }

    /// <summary>Buffers a change, replacing any buffered value of the same attribute.</summary>
    public void Keep(CibChange.SetAttribute set, string principal)
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = _kept.IsEmpty;
            var before = _kept.FirstOrDefault(old => old.IsAbout(set)) is { } replaced
                ? replaced.Before : Lasting(node.View.Cib, set);
            _kept = _kept.Where(old => !old.IsAbout(set)).Append(new Kept(set, before)).ToValueList();
        }

        if (isFirst)
        {
            _ = SayAgain(principal);
        }
    }

    // Commits the buffered changes once an epoch is active. A permanent attribute is skipped if it was changed in the
    // meantime, because the value from the quorate partition takes precedence.
    private async Task SayAgain(string principal)
    {
        while (true)
        {
            var moved = node.NextChange(default);
            if (node.View.Epoch is not EpochState.Active)
            {
                await moved;
                continue;
            }

            Kept next;
            lock (_lock)
            {
                if (_kept.IsEmpty)
                {
                    return;
                }

                next = _kept[0];
            }

            if (!next.Set.IsPermanent || Lasting(node.View.Cib, next.Set) == next.Before)
            {
                var outcome = await changes.Propose(next.Set, principal, isAgent: true, default);
                if (outcome is not ChangeOutcome.Ok && node.View.Epoch is not EpochState.Active)
                {
                    continue;
                }
            }

            lock (_lock)
            {
                _kept = _kept.Where(one => !ReferenceEquals(one, next)).ToValueList();
            }
        }
    }

    private static string? Lasting(Cib cib, CibChange.SetAttribute set) =>
        cib.Configuration.Nodes.FirstOrDefault(known => known.Name == set.Node)?.Attributes.Winner(set.Name);

    /// <summary>A buffered change.</summary>
    /// <param name="Set">The change that the agent requested.</param>
    /// <param name="Before">The attribute's permanent value when it was first buffered.</param>
    private sealed record Kept(CibChange.SetAttribute Set, string? Before)
    {
        public bool IsAbout(CibChange.SetAttribute other) =>
            Set.Name == other.Name && Set.IsPermanent == other.IsPermanent;
    }
}
