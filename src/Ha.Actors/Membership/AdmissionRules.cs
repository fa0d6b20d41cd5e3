using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Membership;

/// <summary>Whether a daemon may be the node that it claims to be. The names are sent between nodes.</summary>
public enum Admission
{
    /// <summary>It may.</summary>
    Admitted,

    /// <summary>It may once the fencing that is in progress has succeeded.</summary>
    AfterFencing,

    /// <summary>Its hardware has changed, and the node's last boot may still be running.</summary>
    Unproven,

    /// <summary>It runs on another machine than the node.</summary>
    OtherMachine,

    /// <summary>Its host was already running while the node's was.</summary>
    RanBeside,

    /// <summary>Its boot was the node until another one joined in its place.</summary>
    Superseded,
}

/// <summary>What the deciding node knows beside the CIB.</summary>
/// <param name="RanBeside">True if the node was still heard from after the applicant's host had booted.</param>
/// <param name="IsBeingFenced">True if fencing of the node is in progress or done, but not in the log.</param>
/// <param name="WasActive">True if the deciding daemon has been in an epoch, and so can have the node fenced.</param>
public sealed record AdmissionFacts(bool RanBeside = false, bool IsBeingFenced = false, bool WasActive = false);

/// <summary>Keeps a copy of a host out of the cluster. A copy has the node's name, keys and address. If it joined, its
/// node report would erase the node's history and cancel its fencing, and the resources that the original still runs
/// would start a second time.</summary>
/// <remarks>
/// <para>A daemon of the boot that joined last is always admitted. That covers a restart and a live migration.</para>
/// <para>A host that booted while the node was still heard from is a copy, even with the same hardware identity. It
/// stays out after the node has been fenced too, because the fence device controls the original.</para>
/// <para>A new boot of the same machine proves that the earlier one has ended.</para>
/// <para>Changed network cards may be a repair or a copy. Such a host is admitted once the node has shut down, been
/// fenced or been confirmed off. Until then the node has no daemon, so it is fenced. That resets a repaired host, which
/// then joins, so there is no fencing loop. A node that is never fenced is admitted at once, because silence is all
/// that its cluster ever goes by.</para>
/// <para>Another machine needs an administrator's confirmation, because fencing would still hit the former one.</para>
/// </remarks>
public static class AdmissionRules
{
    /// <summary>Decides about a daemon that claims to be a node.</summary>
    public static Admission Decide(Cib cib, string node, uint nodeId, Applicant applicant, AdmissionFacts facts)
    {
        var (state, record) = (cib.Status.Find(node), HostRecord.Of(cib.Configuration, node, nodeId));
        if (applicant.IsConfirmed || state is null
            || (HostIdentity.In(state.Incarnation) ?? HostIdentity.In(record?.Host)) is not { } known)
        {
            return Admission.Admitted;
        }

        var match = known.Match(applicant.Host);
        if (known.Boot == applicant.Host.Boot && match != MachineMatch.Different)
        {
            return Admission.Admitted;
        }

        var hasEnded = state.Expected != "member";
        if (!hasEnded && record?.EarlierBoots.Contains(applicant.Host.Boot) is true)
        {
            return Admission.Superseded;
        }

        if (match == MachineMatch.Different)
        {
            return Admission.OtherMachine;
        }

        if (facts.RanBeside && !(hasEnded && WasConfirmedOff(cib, node)))
        {
            return Admission.RanBeside;
        }

        if (match == MachineMatch.Same || hasEnded || !IsEverFenced(cib, node))
        {
            return Admission.Admitted;
        }

        // Hosts without any hardware identity could otherwise never start again after a power failure.
        if (match == MachineMatch.Unknown && !facts.WasActive)
        {
            return Admission.Admitted;
        }

        return facts.IsBeingFenced || cib.Status.Fencing.Any(one => IsAbout(one, node, FencingState.Pending))
            ? Admission.AfterFencing : Admission.Unproven;
    }

    /// <summary>True if a host that asks to remove a node from the cluster may be a copy of that node.</summary>
    /// <param name="keptOut">The last host that this daemon has kept out under the node's name, or null.</param>
    public static bool MayBeCopy(Cib cib, string node, uint nodeId, HostIdentity host, DuplicateHost? keptOut)
    {
        var known = HostIdentity.In(cib.Status.Find(node)?.Incarnation)
            ?? HostIdentity.In(HostRecord.Of(cib.Configuration, node, nodeId)?.Host);
        return known is not null && known.Boot != host.Boot
            && (known.Match(host) is MachineMatch.Different or MachineMatch.Doubtful
                || HostIdentity.In(keptOut?.Host)?.Boot == host.Boot);
    }

    /// <summary>Returns the status of a daemon that is kept out.</summary>
    public static string Explain(Admission refusal, string node)
    {
        var why = refusal switch
        {
            Admission.OtherMachine => $"It is another machine than the one that the cluster knows as {node}.",
            Admission.RanBeside => $"It was already running while another host was {node}.",
            Admission.Superseded => $"Another host has joined as {node} in its place, so this host stops its resources.",
            _ => $"Its hardware differs from that of {node}, which has neither shut down nor been fenced.",
        };
        return $"This host is kept out of the cluster as a duplicate of {node}, and starts nothing. {why} "
            + "If this host is a copy, power it off or disconnect it, or run 'ha cluster leave' here to use it for something else. "
            + $"If it is meant to be {node}, verify that no other host runs as {node}, and run 'ha node confirm-host' here.";
    }

    private static bool IsEverFenced(Cib cib, string node) =>
        cib.Configuration.IsFencingEnabled && !Witnesses.Contains(cib.Configuration, node);

    private static bool WasConfirmedOff(Cib cib, string node) =>
        cib.Status.Fencing.LastOrDefault(one => IsAbout(one, node, FencingState.Succeeded)) is { Executor: "" };

    private static bool IsAbout(FencingRecord record, string node, FencingState state) =>
        record.Target == node && record.State == state && record.Action != "on";
}
