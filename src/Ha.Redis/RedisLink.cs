using Ha.Databases.Promotion;

namespace Ha.Redis;

/// <summary>Tracks whether the local server has synchronized with the primary, and may have acknowledged
/// writes.</summary>
internal sealed class RedisLink(RedisDataDirectory files)
{
    private RedisLinkAttempt? _attempt;

    /// <summary>Whether the server may have acknowledged writes, which it may then have lost in a restart.</summary>
    public RedisAcknowledgments Acknowledgments { get; set; } = RedisAcknowledgments.Possible;

    /// <summary>Records that the server is about to connect to the primary.</summary>
    public void Begin(RedisLinkAttempt attempt) =>
        (Acknowledgments, _attempt) = (Acknowledgments.BeforeConnecting(attempt.Before), attempt);

    /// <summary>Records that the server has the data of the record's primary.</summary>
    public void MarkSynchronized(SyncRecord record, RedisStatus status)
    {
        files.Write(new RedisMarker(record.SystemId, record.Reached.Timeline, null, status.RunId));
        (Acknowledgments, _attempt) = (RedisAcknowledgments.Possible, null);
    }

    /// <summary>Checks a new status for the result of the latest attempt to connect.</summary>
    public void Track(RedisStatus status)
    {
        if (_attempt is not { } attempt)
        {
            return;
        }

        if (!attempt.HasSynchronized(status) || files.Marker?.Run == RedisMarker.Written)
        {
            _attempt = attempt.IsOpen(status) ? attempt : null;
            return;
        }

        try
        {
            MarkSynchronized(attempt.Record, status);
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            // A full disk is reported separately, and must not fail a status query.
        }
    }
}
