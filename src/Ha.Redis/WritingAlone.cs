using Ha.Databases;
using Ha.Databases.Promotion;

namespace Ha.Redis;

/// <summary>Lets a primary with <c>when_alone = go-on</c> accept writes without a replica, but only while the cluster
/// option <see cref="DatabaseNames.Connected"/> says so. A replica that lacks those writes is then not
/// promoted.</summary>
/// <remarks>The option is committed before the primary stops requiring a replica. It is taken back only after the
/// primary requires one again, and a replica has acknowledged everything until then. A new primary begins alone,
/// because its record lets no other server take over until a replica has its data.</remarks>
internal sealed class WritingAlone(RedisServer server)
{
    /// <summary>The setting that makes a primary refuse writes while it has too few replicas.</summary>
    public const string Setting = "min-replicas-to-write";

    // A replica acknowledges once a second.
    private const int MaxLagSeconds = 2;

    // A replica that has announced its stop is still connected for a moment.
    private static readonly TimeSpan s_stopTime = TimeSpan.FromSeconds(2);

    // Lets the primary apply the announcement.
    private static readonly TimeSpan s_announceTime = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    private string? _applied;
    private ulong? _requiredFrom;
    private long? _connectedAt;

    /// <summary>The value that min-replicas-to-write must have.</summary>
    public string MinReplicas => !server.Settings.ContinuesWithoutReplicas ? "1" : _applied ?? (IsConnected ? "1" : "0");

    private bool IsConnected => server.Facts.Record is { } record
        && server.Facts.OptionOfPrimary(DatabaseNames.Connected) == record.PromotionId;

    /// <summary>Announces that the only replica is about to stop, so that clients see no refused write.</summary>
    public static async Task BeforeReplicaStops(RedisServer server)
    {
        var facts = server.Facts;
        if (!server.Settings.ContinuesWithoutReplicas || !facts.Cluster.IsActive || !facts.IsPrimaryUp
            || facts.Record is not { SyncStandbys: [var only] } record || only != facts.Cluster.Self
            || facts.OptionOfPrimary(DatabaseNames.Connected) != record.PromotionId)
        {
            return;
        }

        using var limit = new CancellationTokenSource(s_announceTimeout, server.Time);
        Task announcing = facts.UpdateOption(
            DatabaseNames.Connected, _ => $"{record.Primary} {DatabaseNames.NotConnected}", limit.Token);
        await announcing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(s_announceTime, server.Time);
    }

    /// <summary>Forgets the state of an earlier role.</summary>
    public void Reset() => (_applied, _requiredFrom, _connectedAt) = (null, null, null);

    /// <summary>Runs one pass on the primary.</summary>
    public async Task Reconcile(RedisStatus status, SyncRecord record, CancellationToken cancel)
    {
        var goesOn = server.Settings.ContinuesWithoutReplicas;
        var acknowledged = status.Replicas
            .Where(one => one.IsOnline && one.LagSeconds <= MaxLagSeconds
                && record.SyncStandbys.Select(server.Facts.Cluster.AddressOf).Contains(one.Address))
            .Max(one => (ulong?)one.Acknowledged);
        if (acknowledged is null && goesOn)
        {
            await server.Facts.PublishOption(DatabaseNames.Connected, DatabaseNames.NotConnected, cancel);
        }

        if (IsConnected)
        {
            (_requiredFrom, _connectedAt) = (null, server.Time.GetTimestamp());
            await Require("1", cancel);
        }
        else if (acknowledged is null || (_connectedAt is { } at && server.Time.GetElapsedTime(at) < s_stopTime))
        {
            _requiredFrom = null;
            await Require(goesOn ? "0" : "1", cancel);
        }
        else if (acknowledged >= _requiredFrom)
        {
            await server.Facts.PublishOption(DatabaseNames.Connected, record.PromotionId, cancel);
            _connectedAt = IsConnected ? server.Time.GetTimestamp() : null;
        }
        else if (_requiredFrom is null && (goesOn || server.Facts.Option(DatabaseNames.Connected).Length > 0)
            && await Require("1", cancel))
        {
            _requiredFrom = (await server.QueryStatus(cancel))?.Offset;
        }
    }

    private async Task<bool> Require(string count, CancellationToken cancel)
    {
        if (_applied != count && (await server.Execute(cancel, RedisServer.MinReplicasCommand(count))).Length == 0)
        {
            _applied = count;
        }

        return _applied == count;
    }
}
