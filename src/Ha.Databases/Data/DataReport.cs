using System.Globalization;

namespace Ha.Databases.Data;

/// <summary>How far a reported position can be relied on.</summary>
public enum DataTrust
{
    /// <summary>The data has every transaction that this server acknowledged.</summary>
    Complete,

    /// <summary>The server was the last primary, and the position at which it stopped is unknown. Its data is
    /// complete unless the disk was rolled back.</summary>
    Restarted,

    /// <summary>The server may have lost acknowledged transactions, so the position is only a lower bound.</summary>
    Partial,
}

/// <summary>A node's replication position, which it reports to a promotion candidate.</summary>
/// <param name="SystemId">The identifier of the node's database; 0 if it has none.</param>
/// <param name="Position">The end of the node's replication log.</param>
/// <param name="IsAtRest">True if the node's server accepts no writes: it is shut down or is a standby.</param>
public sealed record DataReport(string Node, ulong SystemId, WalPosition Position, bool IsAtRest)
{
    private const string PartialPrefix = "partial-";
    private const string OwnPrefix = "own-";

    /// <summary>How far the position can be relied on.</summary>
    public DataTrust Trust { get; init; }

    /// <summary>Identifies the log if the data ran as a primary outside the cluster, and the server cannot detect
    /// whether its log differs from another node's at the same position; otherwise empty. Such data replicates only
    /// from a primary that began with the same log.</summary>
    public string OwnLog { get; init; } = "";

    /// <summary>True if <see cref="OwnLog"/> is set.</summary>
    public bool HasOwnLog => OwnLog.Length > 0;

    /// <summary>The report as an attribute value, such as "7301234567890 3:0/5000148 rest".</summary>
    /// <remarks>Earlier releases know only complete reports. A partial one therefore has the identifier 0, which they
    /// do not count, and carries the real identifier in its last word.</remarks>
    public string Text => Trust == DataTrust.Partial
        ? string.Create(CultureInfo.InvariantCulture, $"0 {Position} {PartialPrefix}{SystemId}")
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{SystemId} {Position} {(HasOwnLog ? OwnPrefix + OwnLog : !IsAtRest ? "primary" : Trust == DataTrust.Restarted ? "restarted" : "rest")}");

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static DataReport? Parse(string node, string text)
    {
        if (text.Split(' ') is not [var identity, var at, var word] || !WalPosition.TryParse(at, out var position))
        {
            return null;
        }

        var isPartial = word.StartsWith(PartialPrefix, StringComparison.Ordinal);
        var digits = isPartial ? word[PartialPrefix.Length..] : identity;
        return !ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? null
            : new DataReport(node, id, position, isPartial || word is "rest" or "restarted")
            {
                OwnLog = word.StartsWith(OwnPrefix, StringComparison.Ordinal) ? word[OwnPrefix.Length..] : "",
                Trust = isPartial ? DataTrust.Partial : word == "restarted" ? DataTrust.Restarted : DataTrust.Complete,
            };
    }
}
