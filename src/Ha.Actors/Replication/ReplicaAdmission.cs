using System.Text;
using Akka.Actor;
using Akka.Event;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Replication;

// The part of the replica that carries out the AdmissionRules, outside the protocol.
//
// A peer decides at each Status message, and drops all messages of a daemon that it keeps out. To the protocol, that
// daemon is a silent member without a vote. The peer also notifies the daemon, which then leaves the engine until it is
// restarted. Otherwise a copy with the same address would keep taking the original's connections.
//
// A peer may run an older release or have an outdated log, so each daemon also decides about itself, from the base log
// of every epoch that it is about to join.
public sealed partial class ReplicaActor
{
    // The recipient of a notice. No node has this name, so older releases ignore the message.
    private const string NoticeAddress = "#kept-out";

    // Far above any real uptime, and far below what a TimeSpan can hold.
    private const long MaxEchoMs = 1L << 44;

    // By node ID: the last daemon that was admitted, the last one that was kept out unless another was admitted since,
    // and the last sign of life of a member.
    private readonly Dictionary<uint, (LinkMember Process, string Daemon, string View)> _admitted = [];
    private readonly Dictionary<uint, (LinkMember Process, string Daemon)> _refused = [];
    private readonly Dictionary<uint, LastHeard> _lastHeard = [];
    private ValueMap<DuplicateHost> _duplicates = ValueMap<DuplicateHost>.Empty;
    private bool _hasReported;
    private bool _isKeptOut;

    // A confirmation ends with this daemon's first node report, so that it cannot displace a later host.
    private Applicant? OwnApplicant => ports.Host is not { } host ? null : new Applicant(
        _config.Incarnation, host.Identity, host.Uptime(), host.IsConfirmed && !_hasReported);

    private void SendIfAdmitted(ClusterMessage message)
    {
        var state = _state!;
        _hasReported = _hasReported || IsMemberAs(state, _config.Self, _config.Incarnation);
        if (message is ClusterMessage.Status status)
        {
            message = OwnApplicant is { } own ? status with { Incarnation = own.Text } : status;
        }

        // A cluster of one node has no peer that could tell a copy from the original, or fence either.
        if (message is ClusterMessage.Adopted && state.Nodes.Count > 1 && OwnRefusal(state) is { } refusal)
        {
            StayOut(refusal);
        }
        else if (!_isKeptOut)
        {
            Batch.Send(message);
        }
    }

    private Admission? OwnRefusal(ReplicaState state) => OwnApplicant is { } self && state.Local is { } local
        && AdmissionRules.Decide(CommitMachine.CibWithUncommitted(state), _config.Self, local.NodeId, self, new())
            is not Admission.Admitted and var refusal ? refusal : null;

    // Returns false if the message must not reach the protocol.
    private bool Admits(LinkMember sender, ClusterMessage? message)
    {
        if (_state is not { } state || sender.NodeId == state.Local?.NodeId || !state.HasNode(sender.NodeId))
        {
            return true;
        }

        if (message is ClusterMessage.Status status)
        {
            return AdmitsStatus(state, sender, status);
        }

        if (_refused.TryGetValue(sender.NodeId, out var refused) && refused.Process == sender)
        {
            // Two changed hosts refuse each other. A copy must not expel a member, so this node's own log must agree.
            if (NoticeIn(state, sender, message) is not null && OwnRefusal(state) is { } own)
            {
                StayOut(own);
            }

            return false;
        }

        if (message is ClusterMessage.Echo echo)
        {
            NoteSignOfLife(state, sender, echo);
        }
        else if (NoticeIn(state, sender, message) is { } refusal)
        {
            StayOut(refusal);
        }

        return true;
    }

    private Admission? NoticeIn(ReplicaState state, LinkMember sender, ClusterMessage? message)
    {
        if (message is not ClusterMessage.DirectMessage { To: NoticeAddress } notice
            || RoleChecks.IsRestricted(state, sender.NodeId)
            || Encoding.UTF8.GetString(notice.Content.Span).Split(' ') is not [var daemon, var word, ..]
            || daemon != _config.Incarnation)
        {
            return null;
        }

        return Enum.TryParse<Admission>(word, out var refusal) ? refusal : Admission.Unproven;
    }

    private bool AdmitsStatus(ReplicaState state, LinkMember sender, ClusterMessage.Status status)
    {
        var (id, applicant) = (sender.NodeId, Applicant.Parse(status.Incarnation));
        var admission = applicant is null ? Admission.Admitted : Decide(state, id, applicant, status);
        if (admission == Admission.Admitted)
        {
            _admitted[id] = (sender, applicant?.Daemon ?? "", status.View);
            if (_refused.Remove(id))
            {
                Publish([]);
            }

            return true;
        }

        if (_refused.GetValueOrDefault(id) != (sender, applicant!.Daemon))
        {
            var node = state.NameOf(id);
            _refused[id] = (sender, applicant.Daemon);
            _duplicates = _duplicates.SetItem(node, new DuplicateHost(
                node, applicant.Host.Text, ViewOf(state).Seconds(Context.Now, Context.WallClock),
                admission == Admission.Superseded));
            _log.Warning($"A host that claims to be {node} is kept out of the cluster, because it may be a duplicate. Run 'ha status' for the next step.");
            Publish([]);
        }

        if (admission != Admission.AfterFencing)
        {
            Enqueue(new ClusterMessage.DirectMessage(
                NoticeAddress, Encoding.UTF8.GetBytes($"{applicant.Daemon} {admission}")));
        }

        return false;
    }

    private Admission Decide(ReplicaState state, uint id, Applicant applicant, ClusterMessage.Status status)
    {
        // With a later log than this node's, the applicant may have been admitted meanwhile.
        var node = state.NameOf(id);
        if (IsMemberAs(state, node, applicant.Daemon) || FormationChecks.IsFromOtherCluster(state, status)
            || !VoteChecks.IsAtLeastAsUpToDate(state.Log.Position, status.Log))
        {
            return Admission.Admitted;
        }

        // This node has not learned yet that the node was replaced.
        var cib = CommitMachine.CibWithUncommitted(state);
        if (status.Log.Epoch == 0 && MemberList.Of(cib.Configuration)?.Find(node) is { } member && member.Id != id)
        {
            return Admission.Admitted;
        }

        var facts = new AdmissionFacts(
            RanBeside: _lastHeard.GetValueOrDefault(id)?.IsAfterBoot(applicant.Uptime, Context.Now) is true,
            IsBeingFenced: state.Log.Meta.FenceBasis.HasStopped(node)
                || _unloggedFencing.Any(one => one.Target == node && one.State != FencingState.Failed),
            state.WasActive);
        return AdmissionRules.Decide(cib, node, id, applicant, facts);
    }

    // Only a daemon whose node report is committed counts. Any other may itself be the copy.
    // An echo does not name its daemon, and after a reboot the next one can have the same process ID. So the daemon
    // must have sent its status in the current view.
    private void NoteSignOfLife(ReplicaState state, LinkMember sender, ClusterMessage.Echo echo)
    {
        if (_admitted.TryGetValue(sender.NodeId, out var known) && known.Process == sender
            && known.View == state.Phase.CurrentView?.Key
            && echo.Number is >= 0 and < MaxEchoMs && IsMemberAs(state, state.NameOf(sender.NodeId), known.Daemon))
        {
            _lastHeard[sender.NodeId] = LastHeard.After(
                _lastHeard.GetValueOrDefault(sender.NodeId), known.Daemon, TimeSpan.FromMilliseconds(echo.Number),
                Context.Now);
        }
    }

    private static bool IsMemberAs(ReplicaState state, string node, string daemon) =>
        state.Log.Cib.Status.Find(node)?.Incarnation is { } reported && reported.Length > daemon.Length
        && reported[daemon.Length] == '.' && reported.StartsWith(daemon, StringComparison.Ordinal);

    // After a refusal, a node is absent until one of its daemons is admitted, so that its fencing is not called off.
    private ValueList<string> LinkMembersOf(ReplicaState state) => state.Members
        .Where(member => !_refused.ContainsKey(member.NodeId)).Select(member => state.NameOf(member.NodeId))
        .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToValueList();

    private void StayOut(Admission refusal)
    {
        if (refusal != Admission.AfterFencing && !_isKeptOut)
        {
            _isKeptOut = true;
            ports.Link.Withdraw();
            Self.Tell(new KeptOut(AdmissionRules.Explain(refusal, _config.Self)));
        }
    }

    private sealed record KeptOut(string Reason);
}
