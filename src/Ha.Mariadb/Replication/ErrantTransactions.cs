using System.Globalization;
using Ha.Databases.Server;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Detects transactions that were written directly on this replica, and finds out whether they changed any
/// data.</summary>
internal sealed class ErrantTransactions(MariadbServer server)
{
    /// <summary>The name of the drift for errant transactions that changed no data.</summary>
    public const string DriftName = "the replica's binlog";

    // Statements that change no data are short, so only the end of the binlog is examined.
    private const int TailBytes = 64 * 1024;

    private (string Logged, bool IsHarmless)? _examined;

    /// <summary>A drift while there are only errant transactions that changed no data.</summary>
    public IReadOnlyList<SettingDrift> Drifts { get; private set; } = [];

    /// <summary>True if the binlog still ends where it did when it was found harmless.</summary>
    public bool IsHarmless(MariadbStatus status) => _examined == (status.Logged, true);

    /// <summary>True if the server has errant transactions that are not known to be harmless.</summary>
    public bool IsDiverged(MariadbStatus status) => Describe(status).Length > 0 && !IsHarmless(status);

    /// <summary>Returns the divergence if errant transactions may have changed data.</summary>
    public async Task<Divergence?> Check(MariadbStatus status, CancellationToken cancel)
    {
        Drifts = [];
        if (Describe(status) is not { Length: > 0 } errant)
        {
            _examined = null;
            return null;
        }

        if (_examined?.Logged != status.Logged)
        {
            _examined = (status.Logged, status.Sets is null && await ChangeNoData(status, cancel));
        }

        if (!IsHarmless(status))
        {
            return new Divergence($"the replica has errant transactions, which no primary wrote (GTIDs {errant})") { HasOwnWrites = true };
        }

        Drifts = [new SettingDrift(DriftName, "the replica's binlog has statements that were not run on the primary. They change no data (for example, FLUSH). "
            + "The cluster tries to remove them from the binlog automatically", true)];
        return null;
    }

    /// <summary>Forgets the result of the last examination.</summary>
    public void Reset() => (_examined, Drifts) = (null, []);

    private string Describe(MariadbStatus status)
    {
        var self = server.Facts.Cluster.Self;
        return server.Facts.Record is not { } record || record.Primary == self ? ""
            : status.Sets is not { } sets ? ErrantChecks.Find(status, self, record.Reached.Timeline)
            : server.DataDirectory.Lineage is { } lineage ? LineageChecks.Errant(sets, lineage).Text : "";
    }

    private async Task<bool> ChangeNoData(MariadbStatus status, CancellationToken cancel)
    {
        if (await server.QueryColumn("show master status", cancel) is not [var file]
            || await server.QueryColumn("select @@global.log_bin_basename", cancel) is not [var basename])
        {
            return false;
        }

        var (offset, tail) = server.Account.Impersonate(() =>
        {
            using var log = new FileStream(
                Path.Combine(Path.GetDirectoryName(basename)!, file), FileMode.Open, FileAccess.Read,
                FileShare.ReadWrite);
            var bytes = new byte[Math.Min(log.Length, TailBytes)];
            var start = log.Position = log.Length - bytes.Length;
            log.ReadExactly(bytes);
            return (start, bytes);
        });
        return GtidText.OtherDomains(status.Logged) == GtidText.OtherDomains(status.Applied)
            && ErrantChecks.OffsetOf(tail, offset, GtidText.NumberOf(status.Applied) + 1) is { } from
            && await server.QueryRows(
                string.Create(CultureInfo.InvariantCulture, $"show binlog events in {MariadbSession.Quoted(file)} from {from}"),
                cancel) is { Count: > 0 } events
            && events.All(row => ErrantChecks.ChangesNoData(row[2], row[5]));
    }
}
