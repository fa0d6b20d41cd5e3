using Akka.Event;
using Ha.Actors.Replication;
using Ha.Daemon.Events;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>Audit log in this host's journal: who changed what, and who was denied access. Unlike the in-memory event
/// log, it survives a daemon restart.</summary>
internal sealed class AccessLog(Action<LogLevel, string> log, TimeProvider time)
{
    // Denials are rate-limited, because a rejected client can retry in a tight loop.
    private static readonly TimeSpan s_denialLogInterval = TimeSpan.FromMinutes(1);
    private const int MaxDenialsPerInterval = 20;
    private const int MaxTrackedPrincipals = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long At, int Count)> _refused = new(StringComparer.Ordinal);

    /// <summary>A log that discards everything.</summary>
    public static AccessLog None { get; } = new((_, _) => { }, TimeProvider.System);

    /// <summary>Logs a requested change and its outcome. Changes made by resource agents are logged at debug
    /// level.</summary>
    public void LogChange(string principal, CibChange change, ChangeOutcome outcome, bool isAgent) => log(
        isAgent ? LogLevel.DebugLevel : LogLevel.InfoLevel,
        PlainText.Line($"{EventLog.Describe(principal, change)}; result: " + outcome switch
        {
            ChangeOutcome.Ok => "committed",
            ChangeOutcome.Fail fail => $"refused: {fail.Reason}",
            _ => "outcome unknown; the change may still take effect, so check 'ha status'",
        }));

    /// <summary>Logs an action outside the replicated log, such as setting a secret.</summary>
    public void LogAction(string principal, string action) =>
        log(LogLevel.InfoLevel, PlainText.Line($"{principal} requested: {action}"));

    /// <summary>Logs a denial, at most 20 a minute for each user. The next one that is logged includes the number of
    /// those that were not.</summary>
    public void LogDenial(string principal, string text)
    {
        var more = 0;
        lock (_gate)
        {
            if (!_refused.TryGetValue(principal, out var window)
                || time.GetElapsedTime(window.At) >= s_denialLogInterval)
            {
                more = Math.Max(0, window.Count - MaxDenialsPerInterval);
                window = (time.GetTimestamp(), 0);
            }

            if (_refused.Count >= MaxTrackedPrincipals)
            {
                _refused.Clear();
            }

            _refused[principal] = window with { Count = window.Count + 1 };
            if (window.Count >= MaxDenialsPerInterval)
            {
                return;
            }
        }

        log(
            LogLevel.WarningLevel, PlainText.Line(text) + (more == 0 ? "" : $" ({more} more denied requests from the same user or source were not logged)"));
    }
}
