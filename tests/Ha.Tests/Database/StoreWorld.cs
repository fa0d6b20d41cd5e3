using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Tests.Database;

/// <summary>Runs <see cref="DatabaseMachine"/> and <see cref="PromotionChecks"/> against a model of a replicated store,
/// with faults that a seed determines. This file models the adapter, the scheduler and the servers.</summary>
/// <remarks>The seed chooses one of three stores. The first keeps everything in a crash and can be rewound, like
/// PostgreSQL. In the second a replica loses the end of its log, like MariaDB. In the third every server does, like
/// Redis. The list of synchronous standbys changes in one step here; the tests of each agent's own protocol cover the
/// steps in between.</remarks>
internal sealed partial class StoreWorld
{
    private const int FaultSeconds = 50;
    private readonly Random _random;
    private readonly StoreNode[] _nodes;
    private readonly ValueList<string> _names;
    private readonly int _kind;
    private readonly bool _isSlow;
    private readonly List<string>? _trace;
    private DatabasePolicy _policy;
    private SyncRecord? _record;
    private AcceptedLoss? _accepted;
    private FinalPosition? _stopped;
    private string _unchecked = "";
    private TimeSpan _now;
    private int _ids;

    /// <param name="isSlow">True for a store like PostgreSQL with slow replay and an archive that hangs. No fault
    /// damages its data, so it must get a primary without an administrator.</param>
    public StoreWorld(int seed, List<string>? trace = null, bool isSlow = false)
    {
        (_random, _kind, _trace, _isSlow) = (new Random(seed), isSlow ? 0 : seed % 3, trace, isSlow);
        _policy = new DatabasePolicy { IsVolatile = _kind == 2 };
        _nodes = [.. Enumerable.Range(1, (seed / 3 % 4) switch { 0 => 2, 1 => 4, _ => 3 }).Select(number => new StoreNode($"n{number}"))];
        _names = _nodes.Select(node => node.Name).ToValueList();
        Pick().Data = NewDatabase();
        if (_random.Next(4) == 0)
        {
            Pick().IsMember = false;
        }
    }

    public int Promotions { get; private set; }

    public int Clones { get; private set; }

    // A candidate's replay can be followed by that of a standby, and each takes up to a minute.
    private int RecoverySeconds => _isSlow ? 210 : 90;

    private StoreNode? Primary => Array.Find(_nodes, node => node.IsPrimary && node.Name == _record?.Primary);

    /// <summary>Injects faults, repairs them, and lets an administrator run the commands that messages name.</summary>
    /// <returns>The first violated invariant, or empty.</returns>
    public string Run()
    {
        for (var second = 0; second < FaultSeconds + RecoverySeconds && _problem.Length == 0; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            var isQuiet = second >= FaultSeconds || _random.Next(3) > 0;
            if (!isQuiet)
            {
                InjectFault();
            }

            Recover(isCertain: second >= FaultSeconds);
            Schedule();
            Replicate();
            foreach (var node in _nodes.Where(node => node.IsMember && (isQuiet || _random.Next(4) > 0)))
            {
                Step(node);
            }

            CheckCopies();
            if (isQuiet && CheckHealth() && second >= FaultSeconds)
            {
                break;
            }

            Require(second < FaultSeconds + RecoverySeconds - 1, "L1: the database is not healthy after all faults were repaired");
        }

        return _problem;
    }

    private StoreNode Pick() => _nodes[_random.Next(_nodes.Length)];

    private bool IsListed(StoreNode node) => _record?.SyncStandbys.Contains(node.Name) == true;

    private bool IsReplicating(StoreNode node) => node is { IsRunning: true, IsMember: true, Divergence: null }
        && node.Defect != Defect.FullDisk && Primary is not null && node.Source == _record!.PromotionId;

    private ClusterView ViewOf(StoreNode self)
    {
        var members = Array.FindAll(_nodes, node => node.IsMember);
        var final = self.Final?.Serial == _record?.Serial ? self.Final : self.Name == _record?.Primary
            ? _stopped : null;
        return new ClusterView("db", self.Name, _record, _names, members.Select(node => node.Name).ToValueList())
        {
            Off = _nodes.Where(node => !node.IsMember).Select(node => node.Name).ToValueList(),
            IsPrimaryUp = Primary is not null,
            Reports = members.Where(node => node != self).Select(
                node => node.Report).OfType<DataReport>().ToValueList(),
            Scores = members.Where(node => node.Score is not null).Select(
                node => (node.Name, node.Score!.Value)).ToValueList(),
            Accepted = _accepted?.Serial == (_record?.Serial ?? 0) ? _accepted : null,
            Final = final?.Serial == _record?.Serial ? final?.Position : null,
            UncheckedAfter = UncheckedNodes.PositionOf(_unchecked, self.Name),
            Request = self.Request,
            MayBeOutdated = _outdated is not null && _outdated == _record?.Serial,
            HasUnlistedBranch = !IgnoresBranches && self.Branch is { } id && !BranchRules.IsListed(_branches, id),
        };
    }

    // Reports pass through their text, as they do between nodes.
    private DataReport ReportOf(StoreNode node) => DataReport.Parse(
        node.Name, DatabaseMachine.ReportOf(ViewOf(node), node.Observe(_record, isReplicating: false)).Text)!;

    private void Enter(StoreNode node, ServerRole role)
    {
        node.State = DatabaseMachine.Enter(node.State, role, _now);
        (node.Last, node.Divergence) = (new DatabaseDecision(DatabaseAction.Wait, role == ServerRole.Standby ? "joining" : ""), null);
        node.Score = null;
    }

    private void Step(StoreNode node)
    {
        if (node.State.Role == ServerRole.Stopped)
        {
            return;
        }

        node.Backlog -= node is { Backlog: > 0, IsRunning: true, WaitsForArchive: false } ? 1 : 0;
        var server = node.Observe(_record, IsReplicating(node)) with { MayFindMoreLog = _kind == 0 };
        (node.State, var decision) = DatabaseMachine.Step(_policy, node.State, ViewOf(node), server, _now);
        if (server.Phase == ServerPhase.Silent)
        {
            node.Busy = (node.Busy.Elapsed + 1, node.Busy.Left - 1);
            var (code, _) = MonitorRules.OfRunning(
                _policy, node.State.Role, node.Last, TimeSpan.FromSeconds(node.Busy.Elapsed), isBusy: true,
                isDiskFull: false);
            Require(code is not (OcfExit.Failed or OcfExit.FailedPromoted), "R6: a server that was only busy counts as failed");
            return;
        }

        _trace?.Add($"{Stamp} {node.Name} {node.Data.Identity}/{node.Data.Position} {decision.Action} {decision.Score} {decision.Problem} {string.Join("; ", decision.Notes)}");
        (node.Last, node.Score) = (decision, decision.Score);
        node.SkipsReplicas &= decision.Restore.IsEmpty;
        _isSkippingSilently = node.IsPrimary ? node.SkipsReplicas && decision.Notes.IsEmpty : _isSkippingSilently;
        node.Request = decision.DropsRequest ? "" : node.Request;
        Act(node, decision);
        Require(!node.IsWritable || node.Name == _record?.Primary, $"S2: {node.Name} accepts writes beside the primary");
        if (node.IsRunning && ReportOf(node) is var own
            && (_record is null || (Primary is null && own.Trust == DataTrust.Partial)))
        {
            node.Report = own;
        }

        if (decision.HasExited || decision.Failure.Length > 0)
        {
            Enter(node, ServerRole.Stopped);
        }
    }

    private void Act(StoreNode node, DatabaseDecision decision)
    {
        switch (decision.Action)
        {
            case DatabaseAction.Launch:
                node.IsRunning = node.Defect is not (Defect.DoesNotStart or Defect.BadSettings);
                break;
            case DatabaseAction.FallBack:
                (node.Defect, FallBacks) = (Defect.None, FallBacks + 1);
                break;
            case DatabaseAction.Restart:
                Crash(node, isClean: true);
                node.WaitsForArchive = false;
                break;
            case DatabaseAction.Follow when Primary is { } primary && !node.IsReplaying:
                Follow(node, primary);
                return;
            case DatabaseAction.Hold:
                node.Source = null;
                return;
            case DatabaseAction.MarkChecked:
                _unchecked = UncheckedNodes.Without(_unchecked, node.Name);
                return;
            case DatabaseAction.Rewind:
                var same = node.Data.Log.AsSpan().CommonPrefixLength(Primary!.Data.Log);
                node.Data = node.Data with { Log = node.Data.Log[..same], Era = 0 };
                (node.Divergence, node.IsRunning, node.Branch) = (null, false, null);
                break;
            case DatabaseAction.Clone:
                Clone(node, decision);
                break;
            case DatabaseAction.Seal:
                node.IsWritable = false;
                return;
            case DatabaseAction.Kill:
                Crash(node);
                return;
            case DatabaseAction.Lead when _isPair:
                UpdatePair(node);
                return;
            case DatabaseAction.Lead:
                UpdateStandbys(node);
                return;
            default:
                return;
        }

        node.State = DatabaseMachine.Finish(node.State, decision, RepairResult.Done, _now);
    }

    // The server itself checks only its own history. It replaces another database's data without asking.
    private void Follow(StoreNode node, StoreNode primary)
    {
        if (node.Data.Identity != primary.Data.Identity)
        {
            node.Data = primary.Data;
        }

        node.Divergence = node.IsMisconfigured ? new Divergence($"error 1062 at position {++_ids}")
            : node.Data.IsPrefixOf(primary.Data) ? null : new Divergence("diverged") { CanRewind = _kind == 0 };
        node.Source = node.Divergence is null ? _record!.PromotionId : null;
    }

    private void Clone(StoreNode node, DatabaseDecision decision)
    {
        Require(++node.Copies <= 4, $"R5: {node.Name} is re-cloned again and again");
        Require(node.HasRoom || node.Data.Identity == 0, $"R1: {node.Name} is re-cloned without room to keep its data");
        foreach (var name in RepairRules.Expired(node.Kept.Keys, needsRoom: _random.Next(2) == 0))
        {
            node.Kept.Remove(name);
        }

        node.Kept[KeptData.NameOf(DateTimeOffset.UnixEpoch + _now, decision.PinsOldData)] = node.Data;
        (node.Data, node.Divergence, node.IsRunning, node.Source, node.Request) = (Primary!.Data, null, false, null, "");
        (_unchecked, node.Branch) = (UncheckedNodes.Without(_unchecked, node.Name), null);
        Clones++;
    }

    private void UpdateStandbys(StoreNode primary)
    {
        var present = _nodes.Where(node => IsReplicating(node) && node.Data.IsComplete).ToList();
        var next = SyncRecord.Sorted(present.Select(node => node.Name));
        if (present.Count > 0 && next != _record!.SyncStandbys
            && present.TrueForAll(node => node.Data.Log.Length >= primary.Data.Log.Length - _unreplicated))
        {
            _record = _record with { Serial = _record.Serial + 1, SyncStandbys = next };
        }
    }

    private void Replicate()
    {
        if (Primary is not { IsWritable: true, Busy.Left: 0, Defect: not Defect.FullDisk } primary)
        {
            return;
        }

        var (before, count) = (primary.Data.Log.Length, _random.Next(3));
        primary.Data =
            primary.Data with { Log = [.. primary.Data.Log, .. Enumerable.Range(0, count).Select(_ => ++_ids)] };
        var log = primary.Data.Log;
        var acknowledged = (_isSkippingSilently && primary.SkipsReplicas) || _record!.Needed == 0 ? log.Length : 0;
        foreach (var node in _nodes.Where(IsReplicating))
        {
            var length = Math.Max(
                node.Data.Log.Length, _random.Next(4) switch { 0 => 0, 1 => before, _ => log.Length });
            node.Data = new StoreData(
                primary.Data.Identity, (ulong)length >= _record!.Reached.Lsn ? primary.Data.Era : node.Data.Era,
                log[..length],
                node.Data.IsComplete || length == log.Length);
            acknowledged = IsListed(node) && node.Data.IsComplete ? Math.Max(acknowledged, length) : acknowledged;
        }

        _acknowledged.UnionWith(log[..acknowledged]);
        _unreplicated = log.Reverse().TakeWhile(id => !_acknowledged.Contains(id) && id > _promotedAfter).Count();
    }

    // Starts stopped resources, and promotes the node with the highest score.
    private void Schedule()
    {
        foreach (var node in _nodes.Where(
            node => node is { IsMember: true, State.Role: ServerRole.Stopped } && _random.Next(4) > 0))
        {
            Enter(node, ServerRole.Standby);
        }

        if (Primary is { Score: { } score } primary && Array.Exists(_nodes, node => node.Score > score))
        {
            Handovers += score == PromotionScoreRules.HandingOver ? 1 : 0;
            Demote(primary);
        }

        if (!Array.Exists(_nodes, node => node is { IsMember: true, State.Role: ServerRole.Primary })
            && _nodes.Where(node => node is { IsMember: true, IsRunning: true, Score: > 0 }).MaxBy(
                node => (-node.Refusals / 3, node.Score)) is { IsReplaying: false } best)
        {
            var (answer, own) = Poll(best);
            _trace?.Add($"{Stamp} promote {best.Name}: {answer}");
            if (answer is PromotionAnswer.Yes yes)
            {
                Promote(best, own, yes);
            }
            else if (answer is PromotionAnswer.No no)
            {
                _refusal = no.Text;
                best.Refusals++;
            }
        }
    }

    private (PromotionAnswer Answer, DataReport Own) Poll(StoreNode candidate)
    {
        var answering = Array.FindAll(_nodes, node => node != candidate && node is { IsMember: true, IsRunning: true });
        foreach (var node in answering)
        {
            (node.Source, node.Report) = (null, ReportOf(node));
        }

        var reports = answering.Select(node => node.Report!).ToList();
        while (true)
        {
            var own = ReportOf(candidate);
            var cluster = ViewOf(candidate) with { Reports = reports.ToValueList() };
            var answer = PromotionChecks.Decide(new PromotionView(cluster, own, _policy) { IsPollOver = true });
            if (answer is not PromotionAnswer.AfterCatchUp after)
            {
                return (answer, own);
            }

            var source = Array.Find(_nodes, node => node.Name == after.Node)!.Data;
            if (candidate.Data.IsPrefixOf(source))
            {
                candidate.Data = source with { IsComplete = candidate.Data.IsComplete };
            }
            else if (cluster.Accepted is null)
            {
                return (new PromotionAnswer.No("the fetch failed", cluster.AcceptLossCommand), own);
            }
            else
            {
                reports.RemoveAll(report => report.Node == after.Node);
            }
        }
    }

    private void Promote(StoreNode node, DataReport own, PromotionAnswer.Yes allowed)
    {
        var position = UncheckedNodes.PositionFor(own, ViewOf(node));
        _unchecked = UncheckedNodes.With(UncheckedNodes.Without(_unchecked, node.Name), allowed.Unchecked, position);
        BeforePromotion(node, allowed);
        var previous = DatabaseMachine.BaseRecord(ViewOf(node), own, allowed);
        var identity = own.SystemId != 0 ? own.SystemId : (ulong)++_ids;
        var next = new SyncRecord(
            (previous?.Serial ?? 0) + 1, identity, node.Name, previous?.SyncStandbys ?? [], 1,
            new WalPosition((previous?.Reached.Timeline ?? 0) + 1, own.Position.Lsn));
        if (FailsPromotion(node, ViewOf(node), next, allowed))
        {
            return;
        }

        _record = next;
        CheckPromotion(node, allowed);
        (_refusal, _promotedAfter, _unreplicated, node.Source, Promotions) = ("", _ids, 0, null, Promotions + 1);
        Array.ForEach(_nodes, one => (one.Copies, one.Refusals, one.Divergence) = (0, 0, null));
        if (!_hasDefects && !_isPair && _now.TotalSeconds < FaultSeconds && _random.Next(12) == 0)
        {
            // The host fails between the commit and the first write.
            PowerOff(node);
            return;
        }

        (node.Data, node.IsWritable) = (new StoreData(identity, _record.Reached.Timeline, node.Data.Log), true);
        Enter(node, ServerRole.Primary);
    }

    private string Stamp => $"{_now.TotalSeconds} [{_record?.Text}|{_unchecked}]";
}
