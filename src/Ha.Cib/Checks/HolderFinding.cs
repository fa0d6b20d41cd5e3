using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>What a service's own node has found after another node's check of the service failed. It is a stored
/// format.</summary>
/// <param name="Run">The <see cref="ServiceRun.Id"/> that it is about.</param>
/// <param name="Verdict">One of the constants of this type.</param>
/// <param name="Mac">With <see cref="Duplicate"/>, the other machine's MAC address.</param>
/// <param name="Misses">With <see cref="Serves"/>, how often in a row only clients that failed were seen since.</param>
public sealed record HolderFinding(string Run, string Verdict, string Mac = "", int Misses = 0)
{
    /// <summary>Clients are served, so the check is what fails.</summary>
    public const string Serves = "serves";

    /// <summary>No client was seen, and the checking nodes filter the port too. A move would prove nothing.</summary>
    public const string Filtered = "filtered";

    /// <summary>Clients fail too, or the node's own check does.</summary>
    public const string Fails = "fails";

    /// <summary>Another machine has the service's address, and would have it after a move too.</summary>
    public const string Duplicate = "duplicate";

    /// <summary>The node has found nothing for or against the check.</summary>
    public const string Nothing = "nothing";

    /// <summary>Reads and writes a node's findings.</summary>
    public static NodeReport<HolderFinding> Report => AttributeKeys.HolderFindings;

    /// <summary>Returns the finding about a run, or null if there is none.</summary>
    public static HolderFinding? Of(Cib cib, ServiceEndpoint endpoint, ServiceRun? run) =>
        run is not null && Report.Of(cib.Status.Find(run.Node))?.GetValueOrDefault(endpoint.Key) is { } finding
        && finding.Run == run.Id ? finding : null;
}
