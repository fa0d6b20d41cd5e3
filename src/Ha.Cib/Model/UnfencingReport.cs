namespace Ha.InformationBase.Model;

/// <summary>Whether a node can write to the storage that its fence devices control.</summary>
public enum UnfencingState
{
    /// <summary>The node is unfenced, or needs no unfencing.</summary>
    Ready,

    /// <summary>The node has not reported yet. Nothing is probed or started there.</summary>
    Pending,

    /// <summary>The node could not be unfenced. It starts nothing, but keeps its running resources.</summary>
    Failed,

    /// <summary>The node is cut off from the storage, and must stop its resources before it is unfenced.</summary>
    CutOff,
}

/// <summary>A node's report on its unfencing, which it keeps in a transient attribute. Fencing, a reboot and a daemon
/// restart all delete the attribute.</summary>
/// <param name="State">The result of the last attempt.</param>
/// <param name="Digest">The <see cref="StorageFencing.DigestOf"/> the devices that the result applies to.</param>
/// <param name="Problem">Why the node is not unfenced, as text for display.</param>
public sealed record UnfencingReport(UnfencingState State, string Digest, string Problem = "")
{
    /// <summary>The attribute. Its value is the state, the digest and the problem, separated by spaces.</summary>
    public const string Attribute = "#ha-unfencing";

    private const string Ready = "ready";
    private const string CutOff = "cut-off";

    /// <summary>The value of <see cref="Attribute"/>.</summary>
    public string Text => $"{State switch { UnfencingState.Ready => Ready, UnfencingState.CutOff => CutOff, _ => "failed" }} {Digest} {Problem}".TrimEnd();

    /// <summary>Returns a node's state with regard to the devices that are configured now.</summary>
    public static UnfencingReport Of(Cib cib, string node) =>
        Of(cib, StorageFencing.DevicesOf(cib.Configuration, node), node);

    /// <summary>Returns a node's state, given its <see cref="StorageFencing.DevicesOf(Configuration, string)"/>.
    /// </summary>
    public static UnfencingReport Of(Cib cib, ValueList<Primitive> devices, string node)
    {
        if (devices.IsEmpty)
        {
            return new UnfencingReport(UnfencingState.Ready, "");
        }

        var digest = StorageFencing.DigestOf(cib.Configuration, devices, node);
        var words = cib.Status.Find(node)?.Attributes.FindFirst(Attribute)?.Value?.Split(' ', 3) ?? [];
        return words.Length < 2 || words[1] != digest ? new UnfencingReport(UnfencingState.Pending, digest)
            : new UnfencingReport(StateOf(words[0]), digest, words is [_, _, var problem] ? problem : "");
    }

    private static UnfencingState StateOf(string word) =>
        word switch { Ready => UnfencingState.Ready, CutOff => UnfencingState.CutOff, _ => UnfencingState.Failed };
}
