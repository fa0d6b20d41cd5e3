using System.Text.RegularExpressions;
using Akka.Event;
using Ha.InformationBase.ConfigFile;

namespace Ha.Resources.Agents;

/// <summary>What an agent says on its standard error during one call: each line goes to the node's log at once, and the
/// one that says why it failed becomes the reason. Passwords that the agent was given are in neither. Agents of the
/// packages log there as long as HA_LOGFACILITY and HA_LOGFILE are not set.</summary>
/// <param name="request">The call.</param>
/// <param name="log">The node's log; null for none.</param>
internal sealed partial class AgentSpeech(AgentRequest request, Action<LogLevel, string>? log)
{
    /// <summary>What begins a line with an agent's own reason.</summary>
    public const string ReasonPrefix = "ocf-exit-reason:";

    /// <summary>Lines of one call that are logged; of more only their number.</summary>
    public const int MaxLines = 200;

    private const string Hidden = "*****";
    private const int NotRunning = 7;
    private const int RunningPromoted = 8;
    private const int Degraded = 190;
    private const int DegradedPromoted = 191;

    private readonly Lazy<IReadOnlyList<string>> _secrets = new(() => SecretsOf(request));
    private int _lines;
    private string _reason = "";
    private string _error = "";
    private string _other = "";

    /// <summary>Takes a line.</summary>
    /// <param name="line">As it came.</param>
    /// <param name="isCut">Its end is missing.</param>
    public void Hear(string line, bool isCut)
    {
        var isReason = line.StartsWith(ReasonPrefix, StringComparison.Ordinal);
        var text = SafeText.Of(WithoutSecrets(isReason ? line[ReasonPrefix.Length..] : line, isCut).Trim());
        if (isReason)
        {
            _reason = text;
        }

        var stamp = Stamp().Match(text);
        var level = isReason ? "ERROR" : stamp.Groups["level"].Value;
        text = isReason ? text : text[stamp.Groups["date"].Length..];
        if (text.Length == 0)
        {
            return;
        }

        switch (level)
        {
            case "ERROR" or "CRIT":
                _error = isReason ? _error : text[(level.Length + 1)..].Trim();
                break;
            case not ("INFO" or "DEBUG"):
                _other = text;
                break;
        }

        if (++_lines <= MaxLines)
        {
            log?.Invoke(LevelOf(level), $"{request.Action} of {request.ResourceId} says: {text}");
        }
    }

    /// <summary>The call is over.</summary>
    public void End()
    {
        if (_lines > MaxLines)
        {
            log?.Invoke(
                LogLevel.InfoLevel, $"{request.Action} of {request.ResourceId} says {_lines - MaxLines} lines more");
        }
    }

    /// <summary>Why the call ended as it did: the agent's own reason, else for a failure its last error, else the last
    /// thing that it said and that is no mere information. Safe to print; empty for nothing.</summary>
    public string ReasonOf(int exitCode) =>
        _reason.Length > 0 || !IsFailure(exitCode) ? _reason : _error.Length > 0 ? _error : _other;

    // A state that a monitor finds is no failure, unless it was to find another one.
    private bool IsFailure(int exitCode) => exitCode switch
    {
        0 or Degraded or DegradedPromoted => false,
        NotRunning or RunningPromoted when request.Action == "monitor" =>
            request.Interval > TimeSpan.Zero && exitCode != request.Expected,
        _ => true,
    };

    // What a monitor tells every few seconds, while all is well, would hide the rest.
    private LogLevel LevelOf(string level) => level switch
    {
        "ERROR" or "CRIT" or "WARNING" or "WARN" => LogLevel.WarningLevel,
        "DEBUG" => LogLevel.DebugLevel,
        _ => request.Interval > TimeSpan.Zero ? LogLevel.DebugLevel : LogLevel.InfoLevel,
    };

    // Where a line is cut, the first half of a secret may be its end.
    private string WithoutSecrets(string line, bool isCut)
    {
        if (isCut && _secrets.Value is [var longest, ..])
        {
            line = line[..Math.Max(0, line.Length - longest.Length)];
        }

        foreach (var secret in _secrets.Value)
        {
            line = line.Replace(secret, Hidden, StringComparison.Ordinal);
        }

        return line;
    }

    // Line by line, as they would be said; the longest first, since one may be a part of another.
    private static IReadOnlyList<string> SecretsOf(AgentRequest request) =>
    [
        .. request.Parameters
            .Where(pair => SecretChecks.Shown(pair.Key, pair.Value) != pair.Value)
            .Select(pair => pair.Value)
            .Concat(request.Secrets)
            .SelectMany(value => value.Split(
                '\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Distinct(StringComparer.Ordinal)
            .OrderByDescending(value => value.Length).ThenBy(value => value, StringComparer.Ordinal),
    ];

    // As ocf-shellfuncs writes: its name and number where it debugs, the time (the log has its own), how bad it is.
    [GeneratedRegex(
        @"^(?<date>(?:\S+\[\d+\]:\s+)?(?:[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d )?)(?:(?<level>ERROR|CRIT|WARNING|WARN|INFO|DEBUG):)?")]
    private static partial Regex Stamp();
}
