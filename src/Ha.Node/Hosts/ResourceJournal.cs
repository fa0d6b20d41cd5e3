using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Node.Hosts;

/// <summary>Reads a resource's lines from this host's journal. They never enter the CIB, which viewers can
/// read.</summary>
internal static class ResourceJournal
{
    /// <summary>The argument of a request for only the service's own lines before its last failure.</summary>
    public const string OfFailure = "failure";

    private const string Program = "/usr/bin/journalctl";
    private const int MaxBytes = 4 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);
    private static readonly SemaphoreSlim s_slots = new(2);

    /// <summary>Answers a request that names a primitive, and has the number of lines as its first word.</summary>
    public static async Task<HostAnswer> Read(
        Cib cib, string self, HostRequest request, long clusterSeconds, CancellationToken cancel)
    {
        var clockOffset = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - clusterSeconds;
        if (ArgumentsOf(cib, self, request, clockOffset) is not { } arguments)
        {
            return new HostAnswer(self, HostAnswer.Ok);
        }

        await s_slots.WaitAsync(cancel);
        try
        {
            var end = await ChildProcess.Run(
                Program, [Program, .. arguments], new Dictionary<string, string> { ["LC_ALL"] = "C.UTF-8" }, "",
                s_timeout, cancel, MaxBytes);

            // With --grep, the exit status is 1 if no line matches.
            return end is { SpawnError: 0, TimedOut: false } && (end.ExitCode == 0 || end.Errors.Length == 0)
                ? new(self, HostAnswer.Ok) { Words = [.. end.Output.Split('\n').TakeLast(LogsReply.MaxLines + 1)
                    .Select(SafeText.Of)] }
                : new(self, HostAnswer.Failed, $"journalctl failed, or took too long. {SafeText.Of(end.Errors.Trim())}".TrimEnd());
        }
        finally
        {
            s_slots.Release();
        }
    }

    /// <summary>Parses an answer. The later lines of one message have no time of their own.</summary>
    public static IEnumerable<LogLine> LinesOf(HostAnswer answer)
    {
        var at = "";
        foreach (var line in (answer.Words ?? []).Where(line => line.Length > 0 && line[0] != '-'))
        {
            var parts = line.Split(' ', 2);
            if (double.TryParse(parts[0], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
                && seconds is >= 0 and < uint.MaxValue)
            {
                at = ReplyTime.Of(DateTimeOffset.UnixEpoch.AddSeconds(seconds));
            }

            yield return new LogLine(at, answer.Node, parts[^1].Trim());
        }
    }

    // The unit's name comes from the configuration, so a request can read no other part of the journal.
    internal static string[]? ArgumentsOf(Cib cib, string self, HostRequest request, long clockOffset)
    {
        if (cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
                .FirstOrDefault(one => one.Id == request.Name) is not { } primitive
            || request.Words is not [var count, ..]
                || !int.TryParse(count, CultureInfo.InvariantCulture, out var lines))
        {
            return null;
        }

        var unit = cib.Configuration.WithTemplate(primitive).Agent is { Class: "systemd" or "service" } agent
            ? UnitNames.Normalize(agent.Type) : null;
        string[] common =
            ["--quiet", "--no-pager", "--no-hostname", "--output=short-unix", $"--lines={Math.Clamp(lines, 1, LogsReply.MaxLines)}"];
        string[] OfDaemon(string pattern) => [$"--unit={UnitDropIn.OwnUnit}", $@"--grep=\s{Regex.Escape(primitive.Id)}{pattern}"];
        if (!request.Words.Contains(OfFailure))
        {
            return [.. common, .. unit is null ? OfDaemon(@"[\s:,._]") : [$"--unit={unit}"]];
        }

        // The failure has the cluster's time, and the journal the host's. That time and the offset are both rounded.
        return ActivityChecks.LastFailure(cib.Status.Find(self)?.HistoryOf(primitive.Id)) is { LastChange: var at }
            ? [.. common, $"--until=@{at + clockOffset + 2}", .. unit is null ? OfDaemon(", stderr: ") : [$"_SYSTEMD_UNIT={unit}"]]
            : null;
    }
}
