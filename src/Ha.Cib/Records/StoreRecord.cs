using System.Text.Json;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The object that a cluster keeps in its witness store. It is a stored format.</summary>
/// <param name="Id">The <see cref="StoreInUse.Id"/> that it belongs to.</param>
/// <param name="Epoch">The last epoch whose base its writer had adopted.</param>
/// <param name="Holders">The nodes that have every committed change.</param>
/// <param name="Nonce">Makes each version unique, because a store derives its tag from the content.</param>
public sealed record StoreRecord(string Id, long Epoch, string[] Holders, string Nonce)
{
    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static StoreRecord? Parse(string text) => JsonRecords.Parse(text, RecordJson.Default.StoreRecord);

    /// <summary>Returns the object's content.</summary>
    public string ToText() => JsonSerializer.Serialize(this, RecordJson.Default.StoreRecord);
}

/// <summary>The <see cref="StoreRecord"/> that both nodes have agreed to obey. It is a stored format.</summary>
/// <param name="Id">A random text. Each new record gets another, so that no earlier one can be mistaken for it.</param>
/// <param name="Url">The value of <see cref="StoreWitness.Option"/> when the record was created.</param>
public sealed record StoreInUse(string Id, string Url)
{
    /// <summary>Returns the cluster's record, or null if it uses no store now.</summary>
    public static StoreInUse? Of(Configuration configuration) => RecordKeys.WitnessStore.Of(configuration);

    /// <summary>Returns the change that ends the use of a store.</summary>
    public static CibChange.SetProperty Remove(Configuration seen) =>
        new(RecordKeys.WitnessStore.Name, null, "", seen.Property(RecordKeys.WitnessStore.Name));

    /// <summary>Returns the change that begins the use of this record.</summary>
    public CibChange.SetProperty Store() => new(RecordKeys.WitnessStore.Name, RecordKeys.WitnessStore.Format(this), "", Seen: "");
}

/// <summary>The transient node attribute with a node's last test of the store: a problem, or the epoch in which the
/// test passed. It is a stored format.</summary>
public static class StoreReport
{
    private const string Passed = "ok ";

    /// <summary>Returns the value for a test that has passed.</summary>
    public static string Pass(long epoch) => FormattableString.Invariant($"{Passed}{epoch}");

    /// <summary>True if a node has found in this epoch that it could claim the record.</summary>
    public static bool HasPassed(NodeState? node, long epoch) => AttributeKeys.WitnessStore.TextOf(node) == Pass(epoch);

    /// <summary>Returns why a node cannot use the store, as a clause, or null.</summary>
    public static string? ProblemOf(NodeState? node) => AttributeKeys.WitnessStore.TextOf(node) is { } text
        && !text.StartsWith(Passed, StringComparison.Ordinal) ? text : null;
}
