using Ha.Actors.Replication;
using Ha.InformationBase.Records;

namespace Ha.Actors.WitnessStore;

/// <summary>The result of one attempt to change the record.</summary>
/// <param name="Problem">Why the record does not say what is needed, as a clause; empty if it does.</param>
/// <param name="IsRefused">True if the record itself is the reason, so that a quick retry would not help.</param>
internal sealed record RecordResult(string Problem, bool IsRefused = false);

/// <summary>Sends the requests of one claim or one check.</summary>
/// <param name="store">The store.</param>
/// <param name="view">This node's view.</param>
/// <param name="nonce">A text that no other claim or check has.</param>
internal sealed class StoreRequests(IObjectStore store, ReplicaView view, string nonce)
{
    private string RecordName => $"ha-{view.ClusterId}.json";

    private string TestName => $"ha-{view.ClusterId}.test-{view.Self}";

    public Task<RecordResult> Claim(DueClaim claim) =>
        Update(claim.Store, record => StoreRecordRules.ToClaim(record, view.Self, claim));

    // The record comes first, because no other node can take over until it names both.
    public async Task<StoreResult> Check(StoreTarget target, StoreTest test)
    {
        var (_, inUse, epoch, task) = target;
        var created = task == RecordTask.Create ? new StoreInUse(nonce, target.Url) : null;
        var result = await Update(inUse ?? created ?? new StoreInUse("", target.Url), record => task switch
        {
            RecordTask.Create => StoreRecordRules.ToCreate(epoch),
            RecordTask.Widen => StoreRecordRules.ToWiden(record, inUse!, epoch),
            RecordTask.Override => StoreRecordRules.ToOverride(record, inUse!, epoch),
            _ => new RecordStep.Keep(),
        });
        if (result.Problem.Length > 0)
        {
            return new(target, test, result.Problem) { IsRecordLost = result.IsRefused };
        }

        var probe = new StoreProbe(store, target.Url, TestName, nonce);
        var problem = test == StoreTest.None ? ""
            : await (test == StoreTest.Write ? probe.TestWrite() : probe.TestConditions());
        return new(target, test, problem) { Created = created };
    }

    // After a conflict, the record that has won decides.
    private async Task<RecordResult> Update(
        StoreInUse inUse, Func<StoreRecord?, RecordStep> decide, bool mayRepeat = true)
    {
        var read = await store.Read(inUse.Url, RecordName);
        if (read.Outcome == StoreOutcome.Failed)
        {
            return new(read.Text);
        }

        var step = decide(read.Outcome == StoreOutcome.Done ? StoreRecord.Parse(read.Text) : null);
        if (step is not RecordStep.Write write)
        {
            return step is RecordStep.Refuse refusal ? new(refusal.Why, IsRefused: true) : new("");
        }

        var next = new StoreRecord(inUse.Id, write.Epoch, [.. write.Holders], nonce);
        var writer = new ConditionalWriter(store, inUse.Url, TestName);
        var written = await writer.Write(RecordName, next.ToText(), read.Tag);
        return written.Outcome switch
        {
            StoreOutcome.Done => new(""),
            StoreOutcome.Failed => new(written.Text),
            _ when mayRepeat => await Update(inUse, decide, mayRepeat: false),
            _ => new("the record in the witness store keeps changing"),
        };
    }
}
