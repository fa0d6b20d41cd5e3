using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

// The part of the replica that reports what is not in the log: outages, problems with peers and unlogged fencing.
public sealed partial class ReplicaActor
{
    private OutageState _outage = OutageState.None;
    private ValueList<FencingRecord> _unloggedFencing = [];
    private ValueList<PeerProblem> _linkProblems = [];
    private ValueList<PeerProblem> _peerProblems = [];
    private ValueList<PeerSilence> _silences = [];
    private PeerProblemReports _reported = new([]);

    private void Observe(object message)
    {
        if (message is LinkEvent.ProblemsChanged changed)
        {
            _linkProblems = changed.Problems;
            UpdatePeerProblems();
        }
        else if (message is LinkEvent.SilencesChanged silent && _state is not null)
        {
            _silences = silent.Silences;
            Publish([]);
        }
        else if (message is ReplicaMessage.SetUnloggedFencing unlogged && _state is not null)
        {
            _unloggedFencing = unlogged.Records;
            Publish([]);
        }
    }

    private void ReportDisks(ReplicaState before, ReplicaState after)
    {
        if (before.UnwritablePeers != after.UnwritablePeers)
        {
            UpdatePeerProblems();
        }
        else if (before.WritableSince != after.WritableSince)
        {
            Publish([]);
        }
    }

    private ValueList<string> UnwritableOf(ReplicaState state)
    {
        var peers = state.UnwritablePeers.IsEmpty ? [] : state.UnwritablePeers.Select(state.NameOf).ToValueList();
        return state.Disk == DiskState.Failed ? peers.Add(_config.Self) : peers;
    }

    private void UpdatePeerProblems()
    {
        if (_state is not { } state)
        {
            return;
        }

        var before = _peerProblems;
        _peerProblems = state.UnwritablePeers.Select(state.NameOf)
            .Select(name => new PeerProblem(
                name, PeerProblemKind.LogUnwritable,
                $"{name} cannot write the cluster state (CIB) to disk, so it does not count toward quorum. Check the file system that holds /var/lib/ha on {name}; it may be full or hung."))
            .Concat(_linkProblems)
            .OrderBy(problem => problem.Node, StringComparer.Ordinal)
            .ToValueList();
        if (before == _peerProblems)
        {
            return;
        }

        Publish([]);
        foreach (var problem in _peerProblems.Except(before))
        {
            _log.Log(Akka.Event.LogLevel.WarningLevel, null, problem.Text);
        }
    }

    private void ReportOutage(ReplicaView view)
    {
        (_outage, var events) = OutageMachine.Step(_outage, view, _config.AbsentDaemonTimeout, Context.Now);
        foreach (var happened in events)
        {
            Report(happened);
        }

        ReportPeerProblems(view);
    }

    private void ReportPeerProblems(ReplicaView view)
    {
        if (_reported.Open.IsEmpty && view.PeerProblems.IsEmpty)
        {
            return;
        }

        (_reported, var events) = _reported.Step(view, Context.Now);
        foreach (var happened in events)
        {
            Report(happened);
        }
    }

    private void Report(LocalEvent happened) => ports.Watcher.Tell(new ReplicaEvent.Observed(happened), Self);
}
