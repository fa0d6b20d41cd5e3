using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Node.Api;

/// <summary>Node attributes that agents set on a host that is cut off: the cluster's log takes nothing there, and an
/// agent that stops a service must not wait for it. They are seen by whoever asks on this host, and get into the log
/// when the node is in an epoch again.</summary>
internal sealed class AloneAttributes(INodeGateway node, ApiChanges changes)
{
    private readonly Lock _lock = new();
    private ValueList<Kept> _kept = [];

    /// <summary>True for what is kept here now. Until all of it is said, newer words wait behind it: an old one that
    /// came in last would count.</summary>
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

    /// <summary>The state with what is kept.</summary>
    public Cib With(Cib cib)
    {
        lock (_lock)
        {
            return _kept.Aggregate(cib, (changed, one) => CibChanges.Apply(changed, one.Set).Cib);
        }
    }

    /// <summary>Keeps a change, and forgets what it replaces.</summary>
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

    // What stays for ever is said only where nobody changed it meanwhile: whoever took over knows better.
    private async Task SayAgain(string principal)
    {
        while (true)
        {
            var moved = node.NextChange(default);
            if (node.View.Epoch is not EpochState.Active)
            {
                await moved.ConfigureAwait(false);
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
                var outcome = await changes.Propose(next.Set, principal, isAgent: true, default).ConfigureAwait(false);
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

    /// <param name="Set">What an agent said.</param>
    /// <param name="Before">What stood there for ever, when the first word of it came.</param>
    private sealed record Kept(CibChange.SetAttribute Set, string? Before)
    {
        public bool IsAbout(CibChange.SetAttribute other) =>
            Set.Name == other.Name && Set.IsPermanent == other.IsPermanent;
    }
}
