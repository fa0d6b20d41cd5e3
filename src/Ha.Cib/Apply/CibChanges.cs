using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>The result of applying a change.</summary>
/// <param name="Cib">The CIB after the change.</param>
/// <param name="Refusal">The reason why the change was rejected; empty if it took effect. All replicas reject the same
/// changes for the same reason.</param>
public sealed record ApplyResult(Cib Cib, string Refusal)
{
    /// <summary>True if the change was rejected.</summary>
    public bool IsRefused => Refusal.Length > 0;
}

/// <summary>Applies changes to the CIB. This is the replicated state machine in Raft's terms, so it must be
/// deterministic and give the same result on every replica.</summary>
public static class CibChanges
{
    /// <summary>The prefix of the error message for a configuration change whose expected revision is not the current
    /// one.</summary>
    public const string RevisionMoved = "the configuration is at revision ";

    private static readonly Func<Cib, CibChange, ApplyResult> s_apply = ApplyNew;

    /// <summary>Applies a change. A rejected change only increments the CIB's sequence number.</summary>
    public static ApplyResult Apply(Cib cib, CibChange change) => SharedWork.Of(cib, change, s_apply);

    private static ApplyResult ApplyNew(Cib cib, CibChange change)
    {
        var result = ApplyOne(cib, change);
        return result with
        {
            Cib = result.Cib with { Status = result.Cib.Status with { Sequence = cib.Status.Sequence + 1 } },
        };
    }

    private static ApplyResult ApplyOne(Cib cib, CibChange change) => change switch
    {
        CibChange.SetConfiguration set => ConfigurationApply.Set(cib, set),
        CibChange.SetAttribute set => ConfigurationApply.SetAttribute(cib, set),
        CibChange.SetProperty set => ConfigurationApply.SetProperty(cib, set),
        CibChange.SetMeta set => ConfigurationApply.SetMeta(cib, set),
        CibChange.SetTicket set => TicketApply.Set(cib, set),
        CibChange.StartEpoch start => MembershipApply.StartEpoch(cib, start),
        CibChange.ReportNode report => MembershipApply.Report(cib, report),
        CibChange.LeaveNode leave => MembershipApply.Leave(cib, leave),
        CibChange.RecordIntent intent => OperationApply.RecordIntent(cib, intent),
        CibChange.RecordResult result => OperationApply.RecordResult(cib, result),
        CibChange.RecordNotRunning batch => ProbeApply.RecordNotRunning(cib, batch),
        CibChange.TakeRole take => RoleApply.Take(cib, take),
        CibChange.ForgetHistory forget => OperationApply.Forget(cib, forget),
        CibChange.ForgetFailures forget => OperationApply.ForgetFailures(cib, forget),
        CibChange.Cleanup cleanup => OperationApply.Cleanup(cib, cleanup),
        CibChange.RequestMove move => MoveApply.Request(cib, move),
        CibChange.EndMove move => MoveApply.End(cib, move),
        CibChange.RequestFencing request => FencingApply.Request(cib, request),
        CibChange.AssignFencing assign => FencingApply.Assign(cib, assign),
        CibChange.RecordFencing record => FencingApply.Record(cib, record),
        CibChange.ConfirmOff confirm => FencingApply.Confirm(cib, confirm),
        CibChange.CheckDigest => new ApplyResult(cib, ""),
        _ => throw new InvalidOperationException($"cannot apply a change of the unknown type {change.GetType().Name}"),
    };

    /// <summary>Returns true if a <see cref="CibChange.TakeRole"/> change, a virtual router's promotion of itself,
    /// changed the resource's history on the given node.</summary>
    public static bool AffectsHistory(Cib cib, string node, CibChange.TakeRole take) =>
        RoleApply.AffectsHistory(cib, node, take);

    internal static ApplyResult Refuse(Cib cib, string why) => new(cib, why);

    internal static ApplyResult Done(Cib cib, Status status) => new(cib with { Status = status }, "");

    /// <summary>Returns the status with one node's state replaced or added.</summary>
    internal static Status With(this Status status, NodeState state)
    {
        for (var index = 0; index < status.Nodes.Count; index++)
        {
            if (status.Nodes[index].Name == state.Name)
            {
                return status with { Nodes = status.Nodes.SetItem(index, state) };
            }
        }

        return status with { Nodes = status.Nodes.Add(state) };
    }

    /// <summary>Returns a node's state, or a new empty state if there is none.</summary>
    internal static NodeState StateOf(Cib cib, string node) =>
        cib.Status.Find(node) ?? new NodeState { Name = node, Id = IdOf(cib, node) };

    internal static string IdOf(Cib cib, string node) =>
        cib.Configuration.Nodes.FirstOrDefault(candidate => candidate.Name == node)?.Id ?? node;

    /// <summary>Sets an attribute in the first set with the given ID, or removes it if the value is null. The set is
    /// created if needed and removed when it becomes empty.</summary>
    internal static ValueList<AttributeSet> Put(
        ValueList<AttributeSet> sets, string setId, string name, string? value, Score score = default)
    {
        var at = -1;
        for (var index = 0; index < sets.Count && at < 0; index++)
        {
            at = sets[index].Id == setId ? index : -1;
        }

        var set = at < 0 ? new AttributeSet { Id = setId, Score = score } : sets[at];
        var values = set.Values.Where(pair => pair.Name != name);
        var changed = set with
        {
            Values = (value is null ? values : values.Append(new NameValue(name, value))).ToValueList(),
        };
        return (at, changed.Values.IsEmpty) switch
        {
            ( < 0, true) => sets,
            ( < 0, false) => sets.Add(changed),
            (_, true) => sets.Where((_, index) => index != at).ToValueList(),
            _ => sets.SetItem(at, changed),
        };
    }
}
