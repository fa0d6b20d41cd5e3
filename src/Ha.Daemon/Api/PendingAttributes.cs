using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Gate;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>Buffers node attributes that agents set while this node has no quorum. Nothing can be committed then, and
/// an agent that is stopping a service must not block. Local queries see the buffered values, which are committed once
/// the node is in an active epoch again.</summary>
/// <remarks>An agent also writes cluster options and other nodes' attributes, for example that a standby is no longer
/// in sync. It would then acknowledge writes alone, although the other nodes have not learned that. Such a call
/// therefore fails, until this node is stopping its resources. It then succeeds, and the value is never
/// committed.</remarks>
internal sealed class PendingAttributes(INodeGateway node, ApiChanges changes)
{
    private readonly Lock _lock = new();
    private ValueList<PendingChange> _pending = [];

    // The last value of each foreign attribute and cluster option, and the commit index until which they hold.
    private (ValueMap<CibChange> Changes, long Index) _localOnly;

    private bool IsWithoutQuorum => node.View is { IsActive: false } view
        && (!node.Local.StopsBegun.IsEmpty || !HealthRules.IsQuorate(view, node.Local));

    /// <summary>Returns the outcome of an agent's write that must not wait for the cluster, or null.</summary>
    public ToolOutcome? AnswerAtOnce(CibChange change, string principal)
    {
        var key = change switch
        {
            CibChange.SetAttribute set => $"{set.Node} {set.Name} {set.IsPermanent}",
            CibChange.SetProperty set => set.Name,
            _ => null,
        };
        if (key is null || !IsWithoutQuorum)
        {
            return null;
        }

        if (change is CibChange.SetAttribute own && own.Node == node.View.Self)
        {
            Add(own, principal);
            return new ToolOutcome.Print("");
        }

        if (node.Local.StopsBegun.IsEmpty)
        {
            return new ToolOutcome.Fail(ExitCode.Failed, $"{node.View.Self} has no quorum, so it can set only its own attributes.");
        }

        lock (_lock)
        {
            _localOnly = (LocalOnly().SetItem(key, change), node.View.CommitIndex);
        }

        return new ToolOutcome.Print("");
    }

    /// <summary>True if the change must be buffered: it sets an attribute of this node, and either there is no quorum
    /// or an older value is still buffered. In the second case, bypassing the buffer would let the older value be
    /// committed last and win.</summary>
    public bool ShouldBuffer(CibChange change) => change is CibChange.SetAttribute set && set.Node == node.View.Self
        && (node.View.Epoch is EpochState.Inactive { IsQuorate: false } || Contains(set));

    /// <summary>True if a value of the same attribute is buffered.</summary>
    public bool Contains(CibChange.SetAttribute set)
    {
        lock (_lock)
        {
            return _pending.Any(old => old.IsSameAttribute(set));
        }
    }

    /// <summary>Returns the CIB with the buffered changes applied.</summary>
    public Cib ApplyTo(Cib cib)
    {
        lock (_lock)
        {
            return LocalOnly().Values.Concat(_pending.Select(one => one.Set))
                .Aggregate(cib, (changed, one) => CibChanges.Apply(changed, one).Cib);
        }
    }

    private ValueMap<CibChange> LocalOnly() => _localOnly.Index == node.View.CommitIndex ? _localOnly.Changes : default;

    /// <summary>Buffers a change, replacing any buffered value of the same attribute.</summary>
    public void Add(CibChange.SetAttribute set, string principal)
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = _pending.IsEmpty;
            var before = _pending.FirstOrDefault(old => old.IsSameAttribute(set)) is { } replaced
                ? replaced.Before : PermanentValue(node.View.Cib, set);
            _pending = _pending.Where(old => !old.IsSameAttribute(set)).Append(
                new PendingChange(set, before)).ToValueList();
        }

        if (isFirst)
        {
            _ = Flush(principal);
        }
    }

    // Commits the buffered changes once an epoch is active. A permanent attribute is skipped if it was changed in the
    // meantime, because a value committed by the partition that had quorum takes precedence.
    private async Task Flush(string principal)
    {
        while (true)
        {
            var nextChange = node.NextChange(default);
            if (node.View.Epoch is not EpochState.Active)
            {
                await nextChange;
                continue;
            }

            PendingChange next;
            lock (_lock)
            {
                if (_pending.IsEmpty)
                {
                    return;
                }

                next = _pending[0];
            }

            if (!next.Set.IsPermanent || PermanentValue(node.View.Cib, next.Set) == next.Before)
            {
                var request = new ChangeRequest(next.Set, principal, Consents.SideEffects) { IsFromTool = true };
                var (outcome, _) = await changes.Submission.Submit(request, default);
                if (outcome is not ChangeOutcome.Ok && node.View.Epoch is not EpochState.Active)
                {
                    continue;
                }
            }

            lock (_lock)
            {
                _pending = _pending.Where(one => !ReferenceEquals(one, next)).ToValueList();
            }
        }
    }

    private static string? PermanentValue(Cib cib, CibChange.SetAttribute set) =>
        cib.Configuration.Nodes.FirstOrDefault(known => known.Name == set.Node)?.Attributes.EffectiveValue(set.Name);

    /// <summary>A buffered change.</summary>
    /// <param name="Set">The change that the agent requested.</param>
    /// <param name="Before">The attribute's permanent value when it was first buffered.</param>
    private sealed record PendingChange(CibChange.SetAttribute Set, string? Before)
    {
        public bool IsSameAttribute(CibChange.SetAttribute other) =>
            Set.Name == other.Name && Set.IsPermanent == other.IsPermanent;
    }
}
