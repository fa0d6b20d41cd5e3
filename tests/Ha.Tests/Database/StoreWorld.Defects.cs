using Ha.Databases;
using Ha.Databases.Promotion;

namespace Ha.Tests.Database;

/// <summary>What is permanently wrong with one node of <see cref="StoreWorld"/>.</summary>
internal enum Defect
{
    None,
    FullDisk,
    FailsBeforeRecord,

    /// <summary>Only in the store like PostgreSQL. The others have prepared all that follows the record.</summary>
    FailsAfterRecord,
    DoesNotStart,

    /// <summary>All nodes have new settings, with which no server starts.</summary>
    BadSettings,
}

/// <summary>Runs in which one node gets a defect that nobody repairs, and no administrator runs a command. The other
/// faults damage no data, so the cluster must end with a primary that accepts writes.</summary>
internal sealed partial class StoreWorld
{
    private StoreNode? _defective;
    private bool _hasDefects;

    public int Handovers { get; private set; }

    public int RestoredRecords { get; private set; }

    public int FallBacks { get; private set; }

    /// <returns>The first violated invariant, or empty.</returns>
    public string RunWithDefect()
    {
        // Two nodes are set up with when_alone = go-on.
        (_hasDefects, _policy) = (true, _policy with { MayWriteAlone = _nodes.Length == 2 });
        Array.ForEach(_nodes, node => node.IsMember = true);
        for (var second = 0; second < 2 * RecoverySeconds && _problem.Length == 0; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            var isFaulty = second < FaultSeconds;
            if (isFaulty && _defective is not null && _random.Next(8) == 0)
            {
                InjectHarmlessFault();
            }

            Array.ForEach(_nodes, node => node.IsMember |= !isFaulty || _random.Next(4) == 0);
            Schedule();
            Replicate();
            Array.ForEach(Array.FindAll(_nodes, node => node.IsMember), Step);
            CheckCopies();
            if (CheckHealth() && _defective is null && _random.Next(3) == 0)
            {
                InjectDefect();
            }
        }

        Require(_defective is not null, "L2: the database never became healthy");
        Require(
            Primary is { IsWritable: true, Defect: not Defect.FullDisk } && _now - Primary.State.RoleSince > Settled,
            $"L3: no primary has settled that accepts writes, with {_defective?.Defect} on {_defective?.Name}");
        return _problem;
    }

    private static TimeSpan Settled => TimeSpan.FromSeconds(30);

    private void InjectDefect()
    {
        var defect = (Defect)_random.Next(1, Enum.GetValues<Defect>().Length);
        _defective = _random.Next(2) == 0 ? Primary! : Pick();
        _defective.Defect = defect == Defect.FailsAfterRecord && _kind != 0 ? Defect.FailsBeforeRecord : defect;
        _trace?.Add($"{Stamp} DEFECT {_defective.Defect} on {_defective.Name}");
        if (defect == Defect.BadSettings)
        {
            Array.ForEach(_nodes, node => node.Defect = defect);
        }

        if (defect is Defect.DoesNotStart or Defect.BadSettings)
        {
            Crash(_defective);
        }
    }

    // Only the store like PostgreSQL keeps everything in a crash.
    private void InjectHarmlessFault()
    {
        var (node, fault) = (_random.Next(2) == 0 ? Primary ?? Pick() : Pick(), _random.Next(_kind == 0 ? 3 : 1));
        _trace?.Add($"{Stamp} HARMLESS FAULT {fault} on {node.Name}");
        if (fault > 0)
        {
            (fault == 1 ? PowerOff : new Action<StoreNode>(one => Crash(one)))(node);
        }
        else if (node.IsPrimary)
        {
            // A move that is forced, so that the scheduler tries another node first.
            Demote(node);
        }
    }

    // Returns true if the node's defect has made the promotion fail.
    private bool FailsPromotion(StoreNode node, ClusterView before, SyncRecord next, PromotionAnswer.Yes allowed)
    {
        if (node.Defect is not (Defect.FullDisk or Defect.FailsBeforeRecord or Defect.FailsAfterRecord))
        {
            return false;
        }

        if (_kind == 0 && node.Defect != Defect.FailsBeforeRecord)
        {
            var restored = DatabaseMachine.RestoredRecord(before, next, allowed);
            (_record, RestoredRecords) = (restored ?? next, RestoredRecords + (restored is null ? 0 : 1));
        }

        node.State = node.State with { PromotionFailedAt = _now };
        node.Score = ReadinessRules.AfterFailure(node.Score);
        return true;
    }
}
