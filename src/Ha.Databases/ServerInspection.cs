namespace Ha.Databases;

/// <summary>The checks of a running server that are the same for all kinds of database: its disk, new connections,
/// the addresses that it listens on, and its differences from the primary.</summary>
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

    private readonly PeriodicCheck<string> _unserved =
        new(adapter.Server.Time, TimeSpan.FromSeconds(10), "", isExpected);

    private readonly PeriodicCheck<string> _write = new(adapter.Server.Time, TimeSpan.FromSeconds(2), "", isExpected);

    /// <summary>Adds the findings to an adapter's observation.</summary>
    public ServerView AddTo(ServerView observed)
    {
        observed = WithDisk(observed);
        if (observed.Phase != ServerPhase.Up)
        {
            _connection.Reset();
            _outcome.Add(isWaiting: false);
            return observed;
        }

        var result = _connection.Poll(adapter.CheckConnection);
        observed = ConnectionRules.Apply(adapter.Policy, observed, result, _outcome.Add(true, (ulong)result.Outcome));
        if (_unserved.Poll(FindUnservedAddresses) is { Length: > 0 } addresses)
        {
            // A primary that is not ready could not switch over, which is what ends the outage.
            var problem = $"the server does not listen on the virtual IP {addresses}, so clients cannot connect there. Make the database server listen on all addresses, and restart it";
            var isReplica = _facts.Record is { } record && record.Primary != _facts.Cluster.Self;
            observed = observed.WithWarnings(problem) with { WhyUnready = isReplica ? problem : observed.WhyUnready };
        }

        return WithDifference(observed);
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
        return hasLasted ? observed.WithWarnings(difference) with { WhyUnready = difference } : observed;
    }

    private Task<string> FindUnservedAddresses() => Task.FromResult(
        _facts.Cluster.VirtualAddressesOf(_facts.Resource) is [_, ..] addresses
            ? string.Join(", ", ServerConnections.NotListenedOn(_server.Process.Id, addresses)) : "");
}
