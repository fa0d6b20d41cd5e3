namespace Ha.Balancing;

/// <summary>Finds the tables of removed balancers, which return when a saved ruleset is loaded. They are reported
/// instead of deleted, because the next firewall reload would restore them.</summary>
/// <param name="isStray">True for a table of this service that belongs to none of its balancers.</param>
/// <param name="time">The clock.</param>
internal sealed class StrayTables(Func<TableName, bool> isStray, TimeProvider time)
{
    // A table must be found twice, because that of a removed balancer remains for a moment.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3);

    private List<TableName> _found = [];
    private long _scannedAt = time.GetTimestamp();
    private string _problem = "";

    /// <summary>Returns the problem to report; empty if there is none.</summary>
    public string Problem()
    {
        if (time.GetElapsedTime(_scannedAt) >= s_interval)
        {
            var found = Nftables.Tables(out _).FindAll(table => isStray(table));
            _problem = found.Find(_found.Contains) is not { } stray ? ""
                : $"the nftables table {stray} belongs to a balancer that was removed, but may still forward traffic; "
                    + $"run 'nft delete table {stray}' on this host, and remove the table from the firewall's saved rules";
            (_found, _scannedAt) = (found, time.GetTimestamp());
        }

        return _problem;
    }
}
