using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Ha.Daemon.Web;

/// <summary>The sessions of signed-in browsers. They are kept in memory and end when the process exits.</summary>
/// <param name="time">The clock.</param>
internal sealed class WebSessions(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Session> _sessions = new(StringComparer.Ordinal);

    /// <summary>Creates a session and returns its secret ID.</summary>
    public string Begin(WebUser user)
    {
        var id = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
        lock (_gate)
        {
            while (_sessions.Count >= WebLimits.MaxSessions)
            {
                _sessions.Remove(_sessions.MinBy(pair => pair.Value.UsedAt).Key);
            }

            _sessions[KeyOf(id)] = new Session(user) { UsedAt = time.GetTimestamp() };
        }

        return id;
    }

    /// <summary>Returns the session and refreshes its idle timer; null if the ID is unknown or the session has
    /// expired.</summary>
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

            if (time.GetElapsedTime(session.UsedAt) > WebLimits.IdleTimeout)
            {
                _sessions.Remove(key);
                return null;
            }

            session.UsedAt = time.GetTimestamp();
            return session;
        }
    }

    /// <summary>Ends a session, if it exists.</summary>
    public void End(string? id)
    {
        lock (_gate)
        {
            _sessions.Remove(KeyOf(id ?? ""));
        }
    }

    // Sessions are keyed by a hash of the ID, so that lookup timing reveals nothing about valid IDs.
    private static string KeyOf(string id) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    /// <summary>The session of one browser.</summary>
    internal sealed class Session(WebUser user)
    {
        private int _open;

        /// <summary>The signed-in user.</summary>
        public WebUser User => user;

        /// <summary>Names the session to its pages, which cannot read the cookie. It grants no access.</summary>
        public string Tag { get; } = RandomNumberGenerator.GetHexString(32);

        /// <summary>The monotonic timestamp of the last use.</summary>
        public long UsedAt { get; set; }

        /// <summary>Counts the start of a request. Returns false if the session has too many concurrent
        /// requests.</summary>
        public bool TryBeginRequest()
        {
            if (Interlocked.Increment(ref _open) <= WebLimits.MaxRequestsOfSession)
            {
                return true;
            }

            EndRequest();
            return false;
        }

        /// <summary>Counts the end of a request.</summary>
        public void EndRequest() => Interlocked.Decrement(ref _open);
    }
}
