using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.WitnessStore;

/// <summary>What a node does after it has read the record.</summary>
internal closed record RecordStep
{
    /// <summary>The record already says what is needed.</summary>
    public sealed record Keep : RecordStep;

    /// <summary>Replace the version that was read.</summary>
    public sealed record Write(long Epoch, ValueList<string> Holders) : RecordStep;

    /// <summary>The record cannot be used, for a reason that is given as a clause.</summary>
    public sealed record Refuse(string Why) : RecordStep;
}

/// <summary>Decides how the record in the witness store may change. The store only compares and swaps. Pure
/// functions.</summary>
/// <remarks>
/// <para>Only a holder may claim, and it becomes the only holder. Otherwise both nodes would be granted, one after the
/// other.</para>
/// <para>Both nodes become holders only in a common epoch that is active, so that both have its base on disk. That
/// epoch must be later than the record's. Otherwise a node that has not yet noticed the end of its epoch would undo its
/// peer's claim.</para>
/// <para>A record that names a node alone proves its claim only if it has that node's log epoch. An older one may be
/// replaced at any moment by a write that is still on its way.</para>
/// <para>A record that is missing or has another ID grants nothing, and only both nodes together replace it. Otherwise
/// a store that has lost it would grant both.</para>
/// </remarks>
internal static class StoreRecordRules
{
    private const string Lost = "the witness store has lost this cluster's record, or has another one in its place";

    /// <summary>Decides a claim.</summary>
    public static RecordStep ToClaim(StoreRecord? record, string self, DueClaim claim)
    {
        if (record?.Id != claim.Store.Id)
        {
            return new RecordStep.Refuse(Lost);
        }

        if (!record.Holders.Contains(self))
        {
            return new RecordStep.Refuse($"the witness store shows that {claim.Peer} has continued alone, and may still be running");
        }

        if (record.Epoch > claim.Promised)
        {
            return new RecordStep.Refuse("the witness store shows that this node's disk has gone back to an older state");
        }

        var isOwnClaim = record.Holders.Length == 1 && record.Epoch >= claim.LogEpoch;
        return isOwnClaim ? new RecordStep.Keep()
            : new RecordStep.Write(Math.Max(record.Epoch, claim.LogEpoch), [self]);
    }

    /// <summary>Decides how both nodes create the record, which grants nothing until they have committed its
    /// ID.</summary>
    public static RecordStep ToCreate(EpochState.Active epoch) => new RecordStep.Write(epoch.Number, epoch.Members);

    /// <summary>Decides what an active epoch of both nodes does with the record.</summary>
    public static RecordStep ToWiden(StoreRecord? record, StoreInUse store, EpochState.Active epoch)
    {
        if (record?.Id != store.Id)
        {
            return new RecordStep.Refuse(Lost);
        }

        if (record.Epoch <= epoch.Number && epoch.Members.All(record.Holders.Contains))
        {
            return new RecordStep.Keep();
        }

        return record.Epoch < epoch.Number ? new RecordStep.Write(epoch.Number, epoch.Members)
            : new RecordStep.Refuse("the witness store has a later record than this node knows of");
    }

    /// <summary>Decides what a node does that an administrator has told to continue without a claim. It removes its
    /// peer from the record, which could otherwise claim it when it boots.</summary>
    public static RecordStep ToOverride(StoreRecord? record, StoreInUse store, EpochState.Active epoch) =>
        record?.Id != store.Id || record.Epoch >= epoch.Number
            ? new RecordStep.Keep() : new RecordStep.Write(epoch.Number, epoch.Members);
}
