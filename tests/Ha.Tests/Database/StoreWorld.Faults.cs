using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Tests.Database;

/// <summary>The faults, the administrator and the invariants.</summary>
internal sealed partial class StoreWorld
{
    // The writes that the primary must have.
    private readonly HashSet<int> _acknowledged = [];

    // The writes that need not be on the primary, but must not be destroyed: data that was there before the cluster,
    // and acknowledged writes that a promotion went ahead without.
    private readonly HashSet<int> _precious = [];

    private string _problem = "";
    private string _refusal = "";
    private bool _isSkippingSilently;
    private int _promotedAfter;
    private int _unreplicated;

    private void Require(bool condition, string problem) =>
        _problem = condition || _problem.Length > 0 ? _problem : problem;

    private StoreData NewDatabase()
    {
        var data = new StoreData((ulong)++_ids, 0, [++_ids, ++_ids]);
        _precious.UnionWith(data.Log);
        return data;
    }

    private void InjectFault()
    {
        var node = _random.Next(2) == 0 ? Array.Find(_nodes, one => one.Name == _record?.Primary) ?? Pick() : Pick();
        var fault = _isSlow ? _random.GetItems([0, 2, 9, 15, 16, 17, 18], 1)[0] : _random.Next(16);
        _trace?.Add($"{Stamp} FAULT {fault} on {node.Name}");
        switch (fault)
        {
            case 0 or 1:
                Crash(node);
                break;
            case 2 or 3:
                PowerOff(node);
                break;
            case 4:
                Array.ForEach(_nodes, PowerOff);
                ReplaceDisk(node);
                break;
            case 5:
                Array.ForEach(_nodes, Stop);
                ReplaceDisk(node);
                break;
            case 6:
                PowerOff(node);
                ReplaceDisk(node);
                break;
            case 7 or 8:
                Array.ForEach(_nodes, one => one.Snapshot = one.Data);
                break;
            case 9 when node.IsPrimary:
                Demote(node);
                break;
            case 10:
                node.IsMisconfigured = !node.IsPrimary;
                break;
            case 11:
                node.HasRoom = false;
                break;
            case 12:
                node.SkipsReplicas = node.IsPrimary;
                break;
            case 13 when node is { IsPrimary: true, Busy.Left: 0 }:
                node.Busy = (0, _random.Next(1, 12));
                break;
            case 14:
                node.IsWritable = node.IsRunning && node.Name != _record?.Primary || node.IsWritable;
                break;
            case > 15:
                SlowDown(fault);
                break;
            case 15 when !_policy.IsVolatile:
                // The host is cut off and not fenced, so its server keeps running.
                (node.IsMember, node.Score, node.Report, node.Source) = (false, null, null, null);
                break;
        }
    }

    private void SlowDown(int fault)
    {
        foreach (var node in _nodes.Where(node => !node.IsPrimary && _random.Next(4) > 0))
        {
            node.Backlog = fault == 16 ? _random.Next(60) : node.Backlog;
            node.WaitsForArchive |= fault == 17;
            node.IsUnready |= fault == 18;
        }
    }

    private void Demote(StoreNode node)
    {
        (node.IsWritable, node.Busy) = (false, default);
        node.Final = node.Name == _record!.Primary ? new FinalPosition(_record.Serial, node.Data.Position) : null;
        Enter(node, ServerRole.Standby);
    }

    private void Stop(StoreNode node)
    {
        if (node.IsPrimary)
        {
            Demote(node);
            _stopped = node.Final;
        }

        Crash(node, isClean: true);
        Enter(node, ServerRole.Stopped);
    }

    private void Crash(StoreNode node, bool isClean = false)
    {
        var losesEnd = node.IsRunning && !isClean && node.Data.Era > 0
            && (_policy.IsVolatile || (_kind == 1 && node.Name != _record?.Primary));
        (node.IsRunning, node.IsWritable, node.Source, node.Busy, node.SkipsReplicas) =
            (false, false, null, default, false);
        if (losesEnd)
        {
            // What the server had at the promotion has long been on its disk.
            var kept = Math.Max(
                node.Data.Log.Length - _random.Next(3), Math.Min(node.Data.Log.Length, (int)_record!.Reached.Lsn));
            Damage(node, node.Data with { Log = node.Data.Log[..kept], IsComplete = false });
        }
    }

    private void PowerOff(StoreNode node)
    {
        Crash(node);
        (node.IsMember, node.State, node.Score, node.Report, node.Final, node.Request, node.Copies) =
            (false, new DatabaseState(), null, null, null, "", 0);
    }

    private void ReplaceDisk(StoreNode node)
    {
        var next = _random.Next(4) switch { 0 => StoreData.Empty, 1 => NewDatabase(), _ => node.Snapshot
            ?? StoreData.Empty };
        (node.Report, node.Copies) = (null, 0);
        Damage(node, next);
        if (next.Identity == _record?.SystemId && IsListed(node) && node.Name != _record.Primary)
        {
            // Nothing reveals that a standby was rolled back. Until it has caught up, the writes that only it had
            // besides the primary have one copy, which is outside the guarantee.
            _acknowledged.RemoveWhere(id => !next.Log.Contains(id));
        }
    }

    // What a fault destroys is not the agent's doing.
    private void Damage(StoreNode node, StoreData next)
    {
        var lost = node.Data.Log.Except(next.Log).ToList();
        node.Data = next;
        _acknowledged.ExceptWith(lost.Where(id => !_nodes.Any(one => one.Data.Log.Contains(id))));
        _precious.ExceptWith(lost);
    }

    private void Recover(bool isCertain)
    {
        foreach (var node in _nodes.Where(_ => isCertain || _random.Next(4) == 0))
        {
            node.IsMember = true;
            (node.HasRoom, node.IsMisconfigured) =
                (node.HasRoom || isCertain || _random.Next(4) == 0, node.IsMisconfigured && !isCertain);
        }

        if (_random.Next(isCertain ? 3 : 8) == 0 && !(_isSlow && Primary is null))
        {
            RunSuggestedCommands();
        }
    }

    // The administrator does only what a message says.
    private void RunSuggestedCommands()
    {
        var members = Array.FindAll(_nodes, node => node.IsMember);
        foreach (var node in members.Where(node => Primary is not null && !node.IsMisconfigured
            && node.Last.Problem.Contains($"ha db reclone db {node.Name}", StringComparison.Ordinal)))
        {
            (node.Request, node.Copies) = (DatabaseNames.RecloneRequest, 0);
        }

        var text = Primary is null && members.Length > 0 ? string.Join(' ', members.SelectMany(node => node.Last.Notes).Append(_refusal)) : "";
        var serial = _record?.Serial ?? 0;
        if (text.Contains("ha db accept-loss db", StringComparison.Ordinal))
        {
            _accepted = new AcceptedLoss(serial, null);
        }
        else if (text.Contains("ha db adopt db", StringComparison.Ordinal) && !Array.Exists(members, node => node.Score > 0))
        {
            _accepted = new AcceptedLoss(serial, members.MaxBy(node => node.Data.Position)!.Name);
        }

        _refusal = "";
    }

    private void CheckPromotion(StoreNode node, PromotionAnswer.Yes allowed)
    {
        var missing = _acknowledged.Except(node.Data.Log).ToList();
        var isExcused = allowed.IsLossAccepted || missing.TrueForAll(id => _nodes
            .Where(one => one.Data.Log.Contains(id))
            .All(one => allowed.Unchecked.Contains(one.Name) || (_isPair && _hasAcceptedLoss)));
        Require(isExcused, $"S1: {node.Name} was promoted without acknowledged writes ({allowed.Reason})");
        Require(
            allowed.IsLossAccepted || node.Data.Log.Length > 0 || _record!.Serial > 1 || _precious.Count == 0,
            $"S1: the empty {node.Name} was promoted first, although another node has data");
        _acknowledged.ExceptWith(missing);
        _precious.UnionWith(missing);
    }

    private void CheckCopies()
    {
        var primary = Primary?.Data.Log ?? [];
        foreach (var id in _precious.Concat(Primary is null ? _acknowledged : []).Where(id => !primary.Contains(id)))
        {
            Require(
                Array.Exists(
                    _nodes, node => node.Data.Log.Contains(id) || node.Kept.Values.Any(kept => kept.Log.Contains(id))),
                $"S3: the only copy of write {id} was replaced");
        }
    }

    // Returns true if the cluster would be shown as healthy, and checks that a failover would then lose nothing.
    private bool CheckHealth()
    {
        if (Primary is not { Busy.Left: 0 } primary || !Array.TrueForAll(_nodes, node => node is { IsMember: true, Last: { Problem: "", Notes.IsEmpty: true } }
            && node.State.Role != ServerRole.Stopped))
        {
            return false;
        }

        var standbys = Array.FindAll(_nodes, node => node != primary);
        var best = standbys.MaxBy(node => (IsListed(node), node.Data.Position))!;
        var cluster = ViewOf(best) with { Reports = standbys.Where(node => node != best).Select(ReportOf).ToValueList(),
            Accepted = null };
        Require(
            PromotionChecks.Decide(new PromotionView(cluster, ReportOf(best), _policy)) is PromotionAnswer.Yes
                && _acknowledged.IsSubsetOf(best.Data.Log),
            "R4: the cluster is healthy, but a failover would be refused or would lose writes");
        return true;
    }
}
