using Ha.Databases.Server;

namespace Ha.Databases;

/// <summary>Limits how long work may go without progress, instead of how long it may take. Each advance also restarts
/// the timeout of the running operation.</summary>
internal sealed class ProgressDeadline(DatabaseServer server, TimeSpan limit)
{
    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromMilliseconds(250);

    private long _advancedAt = server.Time.GetTimestamp();
    private long _sampledAt = server.Time.GetTimestamp();
    private ulong? _last;

    /// <summary>True if the work has not advanced for longer than the limit.</summary>
    /// <param name="progress">Returns a number that changes with any progress. Work that ends quickly never calls it,
    /// so it may be expensive.</param>
    public bool HasPassed(Func<ulong> progress)
    {
        if (server.Time.GetElapsedTime(_sampledAt) >= s_sampleInterval)
        {
            var before = _last;
            (_last, _sampledAt) = (progress(), server.Time.GetTimestamp());
            if (before is not null && before != _last)
            {
                _advancedAt = _sampledAt;
                server.RestartTimeout?.Invoke();
            }
        }

        return server.Time.GetElapsedTime(_advancedAt) > limit;
    }
}
