namespace Ha.InformationBase.Model;

/// <summary>A node's report of the peers to which it has a broken network link. A third node cannot observe that link,
/// although the cluster may depend on that node to relay the messages.</summary>
/// <remarks>It changes only the status.</remarks>
public static class LinkReport
{
    /// <summary>Returns the attribute's value; null if there are no peers.</summary>
    public static string? ValueOf(IEnumerable<string> peers) =>
        string.Join(' ', peers.Distinct().Order(StringComparer.Ordinal)) is { Length: > 0 } text ? text : null;
}
