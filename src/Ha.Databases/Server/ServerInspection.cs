using Ha.Databases.Data;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;

namespace Ha.Databases.Server;

/// <summary>The checks of a running server that are the same for all kinds of database: its disk, new connections,
/// the addresses that it listens on, its connections to the replicas, and its differences from the primary.</summary>
internal sealed class ServerInspection(IDatabaseAdapter adapter, Func<Exception, bool> isExpected)
{
    // The nodes read their settings at different times.
    private static readonly TimeSpan s_differenceDelay = TimeSpan.FromSeconds(12);

    private readonly DatabaseServer _server = adapter.Server;
    private readonly InstanceFacts _facts = adapter.Server.Facts;
    private readonly StallTimer _outcome = new(adapter.Server.Time);
    private readonly StallTimer _difference = new(adapter.Server.Time);
    private readonly PeriodicCheck<ConnectionResult> _connection =
        new(adapter.Server.Time, TimeSpan.FromSeconds(3), default, isExpected);

    private readonly PeriodicCheck<(string Addresses, bool IsOutage)> _unserved =
        new(adapter.Server.Time, TimeSpan.FromSeconds(10), ("", false), isExpected);

    private readonly ReplicaLogins _logins = new(adapter, isExpected);

    private readonly PeriodicCheck<string> _write = new(adapter.Server.Time, TimeSpan.FromSeconds(2), "", isExpected);

    /// <summary>Adds the findings to an adapter's observation.</summary>
    public ServerView AddTo(ServerView observed)
    {
        observed = WithDisk(observed);
        if (observed.Phase != ServerPhase.Up)
        {
            _connection.Reset();
            _unserved.Reset();
            _outcome.Add(isWaiting: false);
            return observed with { RefusesLogin = observed.Phase == ServerPhase.Silent && adapter.RefusesLogin };
        }

        var result = _connection.Poll(adapter.CheckConnection);
        observed = ConnectionRules.Apply(adapter.Policy, observed, result, _outcome.Add(true, (ulong)result.Outcome));
        return WithDifference(WithLogins(WithAddresses(observed)));
    }

    private ServerView WithAddresses(ServerView observed)
    {
        if (_unserved.Poll(FindUnservedAddresses) is not ([_, ..] addresses, var isOutage))
        {
            return observed;
        }

        // A primary that is not ready could not switch over, which is what ends the outage.
        var problem = $"the server does not listen on the virtual IP {addresses}, so clients cannot connect there. Make the database server listen on all addresses, and restart it";
        var isReplica = _facts.Record is { } record && record.Primary != _facts.Cluster.Self;
        return observed with
        {
            Drifts = observed.Drifts.Add(new SettingDrift("", problem, CanRestore: false) { NeedsRestart = true }),
            WhyUnready = isReplica ? problem : observed.WhyUnready,
            WhyUnreachable = isOutage ? problem : "",
        };
    }

    private ServerView WithLogins(ServerView observed)
    {
        var failed = _logins.Poll(observed.IsWritable && _facts.Record?.Primary == _facts.Cluster.Self);
        return observed.WithWarnings(failed.Select(one => one.Problem))
            with { RejectedBy = failed.Select(one => one.Node).ToValueList() };
    }

    private ServerView WithDisk(ServerView observed)
    {
        if (observed.Phase == ServerPhase.Down)
        {
            _write.Reset();
            return observed with { Disk = _server.Disk() };
        }

        var error = _write.Poll(() => Task.FromResult(adapter.DataDirectories
            .Select(path => DiskSpace.TestWrite(_server.Account, path)).FirstOrDefault(text => text.Length > 0, "")));
        return observed with { Disk = _server.Disk(), WriteError = error.Length > 0 ? error : observed.WriteError };
    }

    private ServerView WithDifference(ServerView observed)
    {
        var difference = _facts.Record is not { } record || record.Primary == _facts.Cluster.Self ? ""
            : SettingDigests.Difference(
                observed.Settings, _facts.OptionOfPrimary(DatabaseNames.Settings), _server.Parameters.LocalSettings);
        var hasLasted = _difference.Add(difference.Length > 0) >= s_differenceDelay;
        var drift = new SettingDrift("", difference, CanRestore: false)
        {
            NeedsRestart = observed.RestartReason.Length > 0 || observed.Drifts.Any(other => other.NeedsRestart),
        };
        return hasLasted ? observed with { Drifts = observed.Drifts.Add(drift), WhyUnready = difference } : observed;
    }

    // An address that the database shares with another service may be meant only for that service.
    private Task<(string Addresses, bool IsOutage)> FindUnservedAddresses()
    {
        var addresses = _facts.Cluster.VirtualAddressesOf(_facts.Resource).Distinct().ToList();
        var unserved = addresses.Count == 0 ? [] : ServerConnections.NotListenedOn(_server.Process.Id, addresses);
        return Task.FromResult((
            string.Join(", ", unserved),
            unserved.Count == addresses.Count && !_facts.Cluster.SharesAddresses(_facts.Resource)));
    }
}
