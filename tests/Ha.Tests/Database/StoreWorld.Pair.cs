using Ha.Databases;
using Ha.Databases.Promotion;

namespace Ha.Tests.Database;

/// <summary>Runs of a pair with <c>when_alone = go-on</c>, whose hosts also boot alone. Each host then continues with
/// its own log, and the log that was used last wins when they meet. An impatient administrator confirms that the peer
/// is off, and accepts losses. After that, a primary may lack acknowledged writes, but none may be destroyed.</summary>
internal sealed partial class StoreWorld
{
    private const int PairFaultSeconds = 150;
    private const int ResumeSeconds = 15;

    private readonly Dictionary<string, HostLog> _logs = [];
    private bool _isPair;
    private bool _hasAcceptedLoss;
    private long? _outdated;
    private string _branches = "";
    private TimeSpan? _mustServeBy;

    /// <summary>The times that the last primary has served again after its reboot, without its peer.</summary>
    public int Resumptions { get; private set; }

    /// <summary>True to model an agent that does not read its <see cref="StoreNode.Branch"/>.</summary>
    public bool IgnoresBranches { get; init; }

    /// <returns>The first violated invariant, or empty.</returns>
    public string RunAsPair()
    {
        (_isPair, _policy) = (true, _policy with { MayWriteAlone = true });
        Array.ForEach(_nodes, node => node.IsMember = true);
        for (var second = 0; second < PairFaultSeconds + RecoverySeconds && _problem.Length == 0; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            var isCalm = second >= PairFaultSeconds;
            if (isCalm)
            {
                Boot(Array.FindAll(_nodes, node => !node.IsMember));
            }
            else if (_record is not null && _random.Next(4) == 0)
            {
                InjectPairFault();
            }

            if (_mustServeBy is null && _random.Next(3) == 0)
            {
                RunSuggestedCommands();
            }

            Schedule();
            Replicate();
            Array.ForEach(Array.FindAll(_nodes, node => node.IsMember), Step);
            CheckCopies();
            CheckResumption();
            if (CheckHealth() && isCalm)
            {
                return _problem;
            }
        }

        Require(false, "L1: the database is not healthy after all faults were repaired");
        return _problem;
    }

    private void InjectPairFault()
    {
        var (up, down) = (Array.FindAll(_nodes, node => node.IsMember), Array.FindAll(_nodes, node => !node.IsMember));
        var (node, dice) = (Pick(), _random.Next(8));
        if (up.Length == 0)
        {
            Boot(dice == 0 ? down : [node]);
        }
        else if (up.Length == 1 && dice < 2)
        {
            Boot(down);
        }
        else
        {
            ShutDown(up.Length == 1 || dice == 0 ? up : [node], isClean: _random.Next(2) == 0);
        }
    }

    // After a clean shutdown of both hosts, each log shows the other host as down.
    private void ShutDown(StoreNode[] nodes, bool isClean)
    {
        _trace?.Add($"{Stamp} DOWN {string.Join(' ', nodes.Select(node => node.Name))}, clean: {isClean}");
        (var serving, _mustServeBy) = (Primary, null);
        var isPeerDown = nodes.Length == 2 ? isClean : !Array.TrueForAll(_nodes, node => node.IsMember);
        Array.ForEach(isClean ? nodes : [], Stop);
        foreach (var node in nodes)
        {
            // Redis takes a replica that was stopped for incomplete, because the primary may have gone on without it.
            node.Data = _policy.IsVolatile && node.Name != _record!.Primary
                ? node.Data with { IsComplete = false } : node.Data;
            PowerOff(node);
            _logs[node.Name] = new HostLog(
                _record, _accepted, _stopped, _unchecked, _outdated, _branches, _now, isPeerDown, node == serving);
        }
    }

    private void Boot(StoreNode[] nodes)
    {
        var isCold = !Array.Exists(_nodes, node => node.IsMember);
        Array.ForEach(nodes, node => node.IsMember = true);
        _trace?.AddRange(nodes.Select(node => $"{Stamp} BOOT {node.Name}"));
        if (!isCold)
        {
            _mustServeBy = null;
            return;
        }

        var log = nodes.Select(node => _logs[node.Name]).MaxBy(one => one.UsedAt)!;
        (_record, _accepted, _stopped, _unchecked, _outdated, _branches, _refusal) =
            (log.Record, log.Accepted, log.Stopped, log.Unchecked, log.Outdated, log.Branches, "");
        if (nodes is [var alone])
        {
            _outdated = BranchRules.IsOutdated(_record!, [alone.Name], log.IsPeerDown) ? _record!.Serial : _outdated;
            _mustServeBy = log is { IsPeerDown: true, WasServing: true }
                ? _now + TimeSpan.FromSeconds(ResumeSeconds) : null;
        }
    }

    private void CheckResumption()
    {
        if (_mustServeBy is not null && Primary is not null)
        {
            (_mustServeBy, Resumptions) = (null, Resumptions + 1);
        }

        Require(!(_now > _mustServeBy), "L4: the last primary does not serve again after its reboot");
    }

    // Commits stop waiting as soon as the replica is gone, and wait again once it has everything.
    private void UpdatePair(StoreNode primary)
    {
        var standbys = SyncRecord.Sorted(_nodes
            .Where(node => IsReplicating(node) && node.Data.IsComplete
                && (IsListed(node) || node.Data.Log.Length == primary.Data.Log.Length))
            .Select(node => node.Name));
        if (standbys != _record!.SyncStandbys || standbys.Count != _record.Needed)
        {
            _record = _record with { Serial = _record.Serial + 1, SyncStandbys = standbys, Needed = standbys.Count };
        }
    }

    private void BeforePromotion(StoreNode node, PromotionAnswer.Yes allowed)
    {
        var cluster = ViewOf(node);
        _hasAcceptedLoss |= allowed.IsLossAccepted;
        Require(
            !_isPair || _hasAcceptedLoss || _policy.IsVolatile || _acknowledged.IsSubsetOf(node.Data.Log),
            $"S4: the stale {node.Name} was promoted, although no administrator has ever accepted a loss");
        if (BranchRules.Begins(cluster))
        {
            node.Branch = ++_ids;
            _branches = BranchRules.With(_branches, _ids);
        }
        else if (cluster.HasUnlistedBranch)
        {
            node.Branch = null;
        }
    }

    /// <summary>The cluster state that a host has on its disk while it is off.</summary>
    private sealed record HostLog(
        SyncRecord? Record, AcceptedLoss? Accepted, FinalPosition? Stopped, string Unchecked, long? Outdated,
        string Branches, TimeSpan UsedAt, bool IsPeerDown, bool WasServing);
}
