using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Ha.Node.Web;

/// <summary>Browsers that are signed in, as long as this program runs.</summary>
/// <param name="time">The clock.</param>
internal sealed class PageSessions(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Session> _sessions = new(StringComparer.Ordinal);

    /// <summary>Begins a session, and gives its secret name.</summary>
    public string Begin(PageGuest guest)
    {
        var id = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
        lock (_gate)
        {
            while (_sessions.Count >= PageLimits.MaxSessions)
            {
                _sessions.Remove(_sessions.MinBy(pair => pair.Value.UsedAt).Key);
            }

            _sessions[KeyOf(id)] = new Session(guest) { UsedAt = time.GetTimestamp() };
        }

        return id;
    }

    /// <summary>Whose session it is; null where there is none, or nobody used it for too long.</summary>
    public Session? Find(string? id)
    {
        if (id is null)
        {
            return null;
        }

        lock (_gate)
        {
            var key = KeyOf(id);
            if (!_sessions.TryGetValue(key, out var session))
            {
                return null;
            }

            if (time.GetElapsedTime(session.UsedAt) > PageLimits.IdleTimeout)
            {
                _sessions.Remove(key);
                return null;
            }

            session.UsedAt = time.GetTimestamp();
            return session;
        }
    }

    /// <summary>Ends one.</summary>
    public void End(string? id)
    {
        lock (_gate)
        {
            _sessions.Remove(KeyOf(id ?? ""));
        }
    }

    // Looked up by its hash: how long that takes says nothing about the names of others.
    private static string KeyOf(string id) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    /// <summary>One browser.</summary>
    internal sealed class Session(PageGuest guest)
    {
        private int _open;

        /// <summary>Who uses it.</summary>
        public PageGuest Guest => guest;

        /// <summary>When it was last used.</summary>
        public long UsedAt { get; set; }

        /// <summary>Begins a request; false where there are too many.</summary>
        public bool Enter()
        {
            if (Interlocked.Increment(ref _open) <= PageLimits.MaxRequestsOfSession)
            {
                return true;
            }

            Leave();
            return false;
        }

        /// <summary>Ends one.</summary>
        public void Leave() => Interlocked.Decrement(ref _open);
    }
}
