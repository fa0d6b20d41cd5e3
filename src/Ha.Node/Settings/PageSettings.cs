using System.Net;

namespace Ha.Node.Settings;

/// <summary>Where a node's page is served over the network.</summary>
internal sealed record PageSettings
{
    /// <summary>The address; null for nowhere.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>Its certificate in PEM, with those of who signed it; null for one that the node makes itself.</summary>
    public string? Certificate { get; init; }

    /// <summary>The certificate's key; null where it is in the same file.</summary>
    public string? Key { get; init; }
}
