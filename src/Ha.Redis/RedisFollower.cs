using Ha.Databases.Data;
using Ha.Databases.Promotion;

namespace Ha.Redis;

/// <summary>Makes the local server replicate from the primary that the cluster has promoted, and from no other
/// server.</summary>
internal sealed class RedisFollower(RedisServer server)
{
    /// <summary>The node attribute with which a replica asks the primary for permission to connect.</summary>
    public const string JoinRequest = "joins";

    // Redis waits a second before it retries a rejected replication connection, which is too long for waiting clients.
    // The agent therefore repeats REPLICAOF itself, with exponential backoff.
    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(2);

    private (string Run, string Promotion)? _keptFor;
    private long _pointedAt;
    private string _pointedRun = "";
    private TimeSpan _backoff = s_firstBackoff;

    /// <summary>The reason why the server is not replicating; empty if there is no problem.</summary>
    public string Error { get; private set; } = "";

    /// <summary>True if another node runs as the primary.</summary>
    public bool HasPrimary => server.Facts.Record is { } record && record.Primary != server.Facts.Cluster.Self
        && server.Facts.PrimaryAt(record.Primary) is not null && server.Facts.Cluster.Members.Contains(record.Primary);

    /// <summary>True while the server may connect to the primary and has not done so yet.</summary>
    public bool IsConnecting =>
        HasPrimary && !server.MustStayDetached && server.LastStatus is { IsSyncing: false } status
        && server.Facts.Record!.SyncStandbys.Contains(server.Facts.Cluster.Self) && !IsReplicating(status)
        && _backoff < s_maxBackoff;

    /// <summary>Resets the state after a start or a demotion.</summary>
    public void Reset() => (Error, _backoff) = ("", s_firstBackoff);

    /// <summary>True if the server receives the writes of the current primary.</summary>
    public bool IsReplicating(RedisStatus status) => status.IsLinked && IsPointed(status);

    /// <summary>True if the data must be kept before the server connects, because the primary may not have all of
    /// it.</summary>
    public bool MustKeepData(RedisStatus status)
    {
        if (!status.HasKeys || IsPointed(status) || server.MustStayDetached || !HasPrimary
            || server.Facts.Record is not { } record || _keptFor == (status.RunId, record.PromotionId))
        {
            return false;
        }

        if (status.IsLinked && server.Files.Marker is null && RedisServer.IdentityOf(status) == record.SystemId)
        {
            // The server replicates from an adopted primary under another of its addresses.
            return false;
        }

        var (own, era) = (server.Describe(status), record.Reached.Timeline);
        return own.Trust != DataTrust.Complete || !(own.Position.Timeline == era
            || (own.Position.Timeline == era - 1 && own.Position.Lsn <= record.Reached.Lsn));
    }

    /// <summary>Records that the current data has been kept.</summary>
    public void MarkKept(RedisStatus status) => _keptFor = (status.RunId, server.Facts.Record!.PromotionId);

    /// <summary>Disconnects the server, and withdraws its request to connect.</summary>
    public async Task Hold(CancellationToken cancel)
    {
        if (server.Process.IsAlive() && server.LastStatus is { IsPrimary: false } status
            && status.SourcePort != RedisServer.DeadAddress.Port)
        {
            await server.Execute(cancel, RedisServer.DetachCommand);
        }

        await server.Facts.Publish(JoinRequest, null, cancel);
    }

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    public async Task Step(RedisStatus status, CancellationToken cancel)
    {
        var (facts, self) = (server.Facts, server.Facts.Cluster.Self);
        if (server.MustStayDetached || facts.Record is not { } record
            || server.Files.Marker?.Run == RedisMarker.Written)
        {
            // Stay disconnected from the old primary during a promotion. The candidate is about to be promoted, or is
            // fetching newer data from this server.
            Error = "";
            return;
        }

        var isListed = record.SyncStandbys.Contains(self);

        // An adopted primary waits for the withdrawal, which shows that this replica will not reconnect again.
        var hasJoined = isListed && (record.Needed > 0 || server.IsComplete(status));
        await facts.Publish(JoinRequest, hasJoined ? null : status.RunId, cancel);
        if (!isListed && record.Primary != self)
        {
            server.Link.Acknowledgments = RedisAcknowledgments.None;
        }

        Error = isListed ? "" : $"waiting for the resource agent on the primary {record.Primary} to enable this replica's login (a Redis ACL user for replication), which it does automatically";
        if (isListed && HasPrimary && facts.Record == record && !MustKeepData(status))
        {
            await Follow(status, record, cancel);
        }
    }

    private bool IsPointed(RedisStatus status) => server.Facts.Record is { } record
        && status.Source == server.Facts.Cluster.AddressOf(record.Primary) && status.SourcePort == server.Settings.Port;

    private async Task Follow(RedisStatus status, SyncRecord record, CancellationToken cancel)
    {
        var address = server.Facts.Cluster.AddressOf(record.Primary);
        var isPointed = IsPointed(status);

        // A link that the agent did not set up has another user, which the primary cannot lock out.
        if (isPointed && status.IsLinked && (server.IsComplete(status) || _pointedRun == status.RunId))
        {
            server.Link.MarkSynchronized(record, status);
            (Error, _backoff) = ("", s_firstBackoff);
            return;
        }

        Error = status.IsSyncing ? $"copying the data of {record.Primary} to this node"
            : $"connecting to {record.Primary} to replicate from it, on TCP port {server.Settings.Port}";
        if (status.IsSyncing || (isPointed && server.Time.GetElapsedTime(_pointedAt) < _backoff))
        {
            return;
        }

        if (server.Files.Marker is null)
        {
            // Without a marker, the copy would look like another database.
            server.Files.Write(RedisMarker.Joining(record.SystemId));
        }

        (_pointedAt, _pointedRun) = (server.Time.GetTimestamp(), status.RunId);
        server.Link.Begin(new RedisLinkAttempt(record, address, status));
        if (isPointed)
        {
            // REPLICAOF with an unchanged address does nothing, so detach first to force a reconnect.
            _backoff = _backoff * 2 < s_maxBackoff ? _backoff * 2 : s_maxBackoff;
            await server.Execute(cancel, RedisServer.DetachCommand);
        }

        if (await server.SetPrimary(address, cancel) is { Length: > 0 } error)
        {
            Error = error;
        }
    }
}
