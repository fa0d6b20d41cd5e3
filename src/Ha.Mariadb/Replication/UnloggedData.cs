using System.Globalization;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Acts on <see cref="Data.OutsideChanges"/>, which no replica can ever get. If the last primary has them, it
/// is promoted again, and all replicas are re-cloned. A replica that has them is re-cloned, and its data is
/// pinned.</summary>
internal static class UnloggedData
{
    /// <summary>Returns why a replica needs a new copy; null if it does not.</summary>
    public static Divergence? DivergenceOf(MariadbServer server)
    {
        var (facts, self) = (server.Facts, server.Facts.Cluster.Self);
        if (facts.Record is not { } record || record.Primary == self)
        {
            return null;
        }

        if (server.External.Outside.AreFound)
        {
            return new($"a server that the cluster did not start has changed the data on {self}") { HasOwnWrites = true };
        }

        return int.TryParse(facts.Option(DatabaseNames.UnloggedEra), CultureInfo.InvariantCulture, out var era)
            && server.DataDirectory.Marker?.Era <= era && record.Reached.Timeline > era
                ? new($"{record.Primary} has changes that were made outside the cluster, and are in no binary log") : null;
    }

    /// <summary>Keeps the replicas from being promoted in place of this node's stopped server.</summary>
    public static async Task Protect(MariadbServer server, CancellationToken cancel)
    {
        var facts = server.Facts;
        if (facts is not { IsPaused: false, AcceptedLoss: null } || !server.External.Outside.AreFound)
        {
            return;
        }

        if (facts.Record is not { } record)
        {
            // An earlier cluster has given all copies one identity, and the administrator must now choose.
            server.External.BeginNewHistory();
            server.External.Outside.Clear();
        }
        else if (record.Primary == facts.Cluster.Self && !record.SyncStandbys.IsEmpty
            && server.Identify().Identity == record.SystemId)
        {
            await facts.CommitRecord(record, record.WithoutStandbys() with { Serial = record.Serial + 1 }, cancel);
        }
    }

    /// <summary>Commits that the replicas' data is outdated. Returns an error message, or empty.</summary>
    public static Task<string> BeforePromotion(MariadbServer server, SyncRecord? previous, CancellationToken cancel) =>
        previous is null || !server.External.Outside.AreFound ? Task.FromResult("") : server.Facts.UpdateOption(
            DatabaseNames.UnloggedEra, _ => previous.Reached.Timeline.ToString(CultureInfo.InvariantCulture), cancel);
}
