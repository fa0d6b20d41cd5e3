using Akka.Event;
using Ha.Actors.Replication;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Node.Api;

/// <summary>Lines in this host's journal about who changed what, and who was turned away: they outlive the events that
/// a node keeps in memory.</summary>
/// <param name="log">The journal.</param>
/// <param name="time">The clock.</param>
internal sealed class AccessLog(Action<LogLevel, string> log, TimeProvider time)
{
    // Somebody who is refused may try again as fast as he can.
    private static readonly TimeSpan s_quiet = TimeSpan.FromMinutes(1);
    private const int MostKnown = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long At, int More)> _refused = new(StringComparer.Ordinal);

    /// <summary>A log that forgets.</summary>
    public static AccessLog None { get; } = new((_, _) => { }, TimeProvider.System);

    /// <summary>A person's change, and what became of it. What agents set while they run is a message.</summary>
    public void Changed(string principal, CibChange change, ChangeOutcome outcome, bool isAgent) => log(
        isAgent ? LogLevel.DebugLevel : LogLevel.InfoLevel,
        PlainText.Line($"{EventLog.Words(principal, change)}: " + outcome switch
        {
            ChangeOutcome.Ok ok => $"committed in epoch {ok.Epoch} at {ok.Index}",
            ChangeOutcome.Fail fail => $"refused: {fail.Reason}",
            _ => "it is not known whether it was committed",
        }));

    /// <summary>Somebody was turned away: one line a minute for each, with how often it was since the last.</summary>
    public void Refused(string principal, string text)
    {
        var more = 0;
        lock (_gate)
        {
            if (_refused.TryGetValue(principal, out var last) && time.GetElapsedTime(last.At) < s_quiet)
            {
                _refused[principal] = last with { More = last.More + 1 };
                return;
            }

            more = last.More;
            if (_refused.Count >= MostKnown)
            {
                _refused.Clear();
            }

            _refused[principal] = (time.GetTimestamp(), 0);
        }

        log(
            LogLevel.WarningLevel, PlainText.Line(text) + (more == 0 ? "" : $" ({more} times more before)"));
    }
}
