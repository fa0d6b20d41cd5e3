namespace Ha.InformationBase.Records;

/// <summary>Where a record is stored.</summary>
public enum RecordScope
{
    /// <summary>In a cluster option, which survives restarts and <c>ha apply</c>.</summary>
    Cluster,

    /// <summary>In a node attribute.</summary>
    Node,
}

/// <summary>A kind of public state in the CIB. Its name and its text are a stored format.</summary>
/// <param name="Scope">Where it is stored.</param>
/// <param name="Pattern">The name. A * stands for any text, such as a resource ID.</param>
/// <param name="Owner">What writes it, for display.</param>
/// <param name="Lifetime">When it is removed, for display.</param>
public sealed record RecordKind(RecordScope Scope, string Pattern, string Owner, string Lifetime)
{
    /// <summary>The lifetime of a record that nothing removes.</summary>
    public const string Permanent = "permanent";

    /// <summary>True for a cluster option that plans depend on. An export keeps it, so that <c>ha simulate</c> agrees
    /// with the cluster.</summary>
    public bool AffectsPlans { get; init; }

    /// <summary>True if <c>crm_attribute</c> is a supported way to write it.</summary>
    public bool IsWritable { get; init; }

    /// <summary>Returns false for a text that the owner cannot parse.</summary>
    public Func<string, bool> IsReadable { get; init; } = static _ => true;

    /// <summary>True for a transient attribute that a witness may set on itself.</summary>
    public bool IsWritableByWitness { get; init; }

    /// <summary>Returns the kind of a cluster option, with a parser that returns null for a bad text.</summary>
    public static RecordKind Option(
        string pattern, string owner, string lifetime, Func<string, object?>? read = null) =>
        new(RecordScope.Cluster, pattern, owner, lifetime) { IsReadable = text => read is null || read(text) != null };

    /// <summary>Returns the kind of a transient node attribute.</summary>
    public static RecordKind Attribute(string owner, string pattern) =>
        new(RecordScope.Node, pattern, owner, "until the node's daemon restarts");
}

/// <summary>A record in the CIB. <c>Node</c> is empty for a cluster option.</summary>
public sealed record StoredRecord(RecordKind Kind, string Node, string Name, string Value);
