using System.Text.RegularExpressions;
using Akka.Event;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents;

/// <summary>Processes an agent's standard error during one call. Each line is logged immediately, and the line that
/// explains a failure becomes the exit reason. Passwords passed to the agent are masked in both. Packaged OCF agents
/// log to standard error as long as HA_LOGFACILITY and HA_LOGFILE are unset.</summary>
/// <param name="log">The daemon's log; null to log nothing.</param>
internal sealed partial class AgentStderr(AgentRequest request, Action<LogLevel, string>? log)
{
    /// <summary>The prefix of a line in which an agent states its exit reason.</summary>
    public const string ReasonPrefix = "ocf-exit-reason:";

    /// <summary>The maximum number of lines logged per call. Further lines are only counted.</summary>
    public const int MaxLines = 200;

    private const string Hidden = "*****";

    private readonly Lazy<IReadOnlyList<string>> _secrets = new(() => SecretsOf(request));
    private int _lines;
    private string _reason = "";
    private string _error = "";
    private string _other = "";

    /// <summary>True if the agent only checks its resource.</summary>
    public bool IsOfMonitor => request.Action == OperationName.Monitor;

    /// <summary>Processes one line of standard error.</summary>
    /// <param name="isCut">True if the line was truncated.</param>
    public void OnLine(string line, bool isCut)
    {
        var isReason = line.StartsWith(ReasonPrefix, StringComparison.Ordinal);
        var text = SafeText.Of(WithoutSecrets(isReason ? line[ReasonPrefix.Length..] : line, isCut).Trim());
        if (isReason)
        {
            _reason = text;
        }

        var stamp = LinePrefix().Match(text);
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
            log?.Invoke(LevelOf(level), $"{request.Action} of {request.ResourceId}, stderr: {text}");
        }
    }

    /// <summary>Logs how many lines were suppressed. Called when the agent has exited.</summary>
    public void End()
    {
        if (_lines > MaxLines)
        {
            log?.Invoke(
                LogLevel.InfoLevel, $"{request.Action} of {request.ResourceId}: {_lines - MaxLines} more lines of stderr were not logged");
        }
    }

    /// <summary>Returns the exit reason, sanitized for printing, or empty if there is none. The agent's explicit reason
    /// is preferred. For a failure without one, its last error line is used, or else its last line that is not INFO or
    /// DEBUG.</summary>
    public string ReasonOf(int exitCode) =>
        _reason.Length > 0 || !IsFailure(exitCode) ? _reason : _error.Length > 0 ? _error : _other;

    // A monitor that reports "not running" or "promoted" has failed only if it is a recurring monitor that expected a
    // different state.
    private bool IsFailure(int exitCode) => exitCode switch
    {
        0 or OcfExit.Degraded or OcfExit.DegradedPromoted => false,
        OcfExit.NotRunning or OcfExit.RunningPromoted when request.Action == OperationName.Monitor =>
            request.Interval > TimeSpan.Zero && exitCode != request.Expected,
        _ => true,
    };

    // Informational output of recurring monitors is logged at debug level, because it would flood the log every few
    // seconds.
    private LogLevel LevelOf(string level) => level switch
    {
        "ERROR" or "CRIT" or "WARNING" or "WARN" => LogLevel.WarningLevel,
        "DEBUG" => LogLevel.DebugLevel,
        _ => request.Interval > TimeSpan.Zero ? LogLevel.DebugLevel : LogLevel.InfoLevel,
    };

    // A truncated line may end in the first part of a secret, which would not match, so its end is removed as well.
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

    // Multi-line secrets are split because output is masked line by line. The longest come first, since one secret may
    // contain another.
    private static IReadOnlyList<string> SecretsOf(AgentRequest request) =>
    [
        .. request.Parameters
            .Where(pair => SecretChecks.Masked(pair.Key, pair.Value) != pair.Value)
            .Select(pair => pair.Value)
            .Concat(request.Secrets)
            .SelectMany(value => value.Split(
                '\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Distinct(StringComparer.Ordinal)
            .OrderByDescending(value => value.Length).ThenBy(value => value, StringComparer.Ordinal),
    ];

    // Matches the line prefix that ocf-shellfuncs writes: the agent's name and PID (when debugging), a timestamp
    // (stripped, because the daemon's log has its own), and the severity.
    [GeneratedRegex(
        @"^(?<date>(?:\S+\[\d+\]:\s+)?(?:[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d )?)(?:(?<level>ERROR|CRIT|WARNING|WARN|INFO|DEBUG):)?")]
    private static partial Regex LinePrefix();
}
