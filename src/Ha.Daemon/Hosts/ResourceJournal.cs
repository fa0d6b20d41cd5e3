using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Api.Replies;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Daemon.Hosts;

/// <summary>Reads a resource's lines from this host's journal. They never enter the CIB, which viewers can
/// read.</summary>
internal static partial class ResourceJournal
{
    /// <summary>The argument of a request for only the service's own lines before its last failure.</summary>
    public const string OfFailure = "failure";

    private const string Program = "/usr/bin/journalctl";
    private const int MaxBytes = 4 << 20;

    // Older output is unlikely to explain a failure.
    private const int SecondsBeforeFailure = 120;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_lookupTimeout = TimeSpan.FromSeconds(1);
    private static readonly SemaphoreSlim s_slots = new(2);

    /// <summary>Answers a request that names a primitive, and has the number of lines as its first word.</summary>
    public static async Task<HostAnswer> Read(
        Cib cib, string self, HostRequest request, long clusterSeconds, CancellationToken cancel)
    {
        var clockOffset = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - clusterSeconds;
        await s_slots.WaitAsync(cancel);
        try
        {
            var unit = UnitOf(cib, request.Name) is { } configured ? await PrimaryName(configured, cancel) : null;
            if (ArgumentsOf(cib, self, request, clockOffset, unit) is not { } arguments)
            {
                return new HostAnswer(self, HostAnswer.Ok);
            }

            var end = await ChildProcess.Run(
                Program, [Program, .. arguments], new Dictionary<string, string> { ["LC_ALL"] = "C.UTF-8" }, "",
                s_timeout, cancel, MaxBytes);
            var lines = WithoutOldLines(OldestFirst(end.Output), FailedAt(cib, self, request, clockOffset));

            // With --grep, the exit status is 1 if no line matches.
            return end is { SpawnError: 0, TimedOut: false } && (end.ExitCode == 0 || end.Errors.Length == 0)
                ? new(self, HostAnswer.Ok) { Words = [.. lines.TakeLast(LogsReply.MaxLines + 1).Select(SafeText.Of)] }
                : new(self, HostAnswer.Failed, $"journalctl failed, or took too long. {SafeText.Of(end.Errors.Trim())}".TrimEnd());
        }
        finally
        {
            s_slots.Release();
        }
    }

    /// <summary>Returns the cluster time at which a primitive's operation or check last failed on a node.</summary>
    public static long? LastFailureOf(Cib cib, string node, string id) => new[]
    {
        ActivityChecks.LastFailure(cib.Status.Find(node)?.HistoryOf(id))?.LastChange,
        CheckRecord.Of(cib, id) is { } record && record.HasFailedOn(node) ? record.FailedAt : null,
    }.Max();

    /// <summary>Returns the arguments of a request that limit it to the whole seconds around a period.</summary>
    public static IEnumerable<string> PeriodOf(DateTimeOffset? since, DateTimeOffset? until) =>
        new[] { ("since", since?.ToUnixTimeSeconds()), ("until", until?.ToUnixTimeSeconds() + 1) }
            .Where(limit => limit.Item2 > 0).Select(limit => $"--{limit.Item1}=@{limit.Item2}");

    /// <summary>Parses an answer. The later lines of one message have no time of their own.</summary>
    public static IEnumerable<LogLine> LinesOf(HostAnswer answer)
    {
        var at = "";
        foreach (var line in (answer.Words ?? []).Where(line => line.Length > 0 && line[0] != '-'))
        {
            if (SecondsOf(line) is { } seconds)
            {
                at = ReplyTime.Of(DateTimeOffset.UnixEpoch.AddSeconds(seconds));
            }

            yield return new LogLine(at, answer.Node, line.Split(' ', 2)[^1].Trim());
        }
    }

    /// <summary>Reverses the order of the messages. The later lines of a message are indented, and stay after its
    /// first.</summary>
    internal static IEnumerable<string> OldestFirst(string output)
    {
        var messages = new Stack<List<string>>();
        foreach (var line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line[0] != ' ' || messages.Count == 0)
            {
                messages.Push([]);
            }

            messages.Peek().Add(line.TrimEnd('\r'));
        }

        return messages.SelectMany(lines => lines);
    }

    internal static IEnumerable<string> WithoutOldLines(IEnumerable<string> lines, long? failedAt)
    {
        var at = 0.0;
        foreach (var line in lines)
        {
            at = SecondsOf(line) ?? at;
            if (failedAt is null || at >= failedAt - SecondsBeforeFailure)
            {
                yield return line;
            }
        }
    }

    /// <summary>Returns journalctl's arguments, or null if there is nothing to read.</summary>
    /// <param name="unit">The primary name of the resource's systemd unit; null if it has none.</param>
    internal static string[]? ArgumentsOf(Cib cib, string self, HostRequest request, long clockOffset, string? unit)
    {
        if (PrimitiveOf(cib, request.Name) is not { } primitive || request.Words is not [var count, ..]
            || !int.TryParse(count, CultureInfo.InvariantCulture, out var lines))
        {
            return null;
        }

        // Without --reverse, systemd before 254 applies --lines before --until and --grep. Without --all, a message
        // with an unprintable byte is replaced by its size.
        string[] common =
        [
            "--quiet", "--no-pager", "--no-hostname", "--output=short-unix", "--reverse", "--all",
            $"--lines={Math.Clamp(lines, 1, LogsReply.MaxLines)}",
        ];
        string[] OfDaemon(string pattern) => [$"--unit={UnitDropIn.OwnUnit}", $@"--grep=\s{Regex.Escape(primitive.Id)}{pattern}"];
        if (!request.Words.Contains(OfFailure))
        {
            var period = request.Words.Where(word => PeriodLimit().IsMatch(word));
            return [.. common, .. period, .. unit is null ? OfDaemon(@"[\s:,._]") : [$"--unit={unit}"]];
        }

        // The failure's time and the offset are both rounded.
        return FailedAt(cib, self, request, clockOffset) is { } at
            ? [.. common, $"--until=@{at + 2}", .. unit is null ? OfDaemon(", stderr: ") : [$"_SYSTEMD_UNIT={unit}"]]
            : null;
    }

    private static Primitive? PrimitiveOf(Cib cib, string id) =>
        cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .FirstOrDefault(one => one.Id == id);

    // The unit's name comes from the configuration, so a request can read no other part of the journal.
    private static string? UnitOf(Cib cib, string id) => PrimitiveOf(cib, id) is { } primitive
        && cib.Configuration.WithTemplate(primitive).Agent is { Class: "systemd" or "service" } agent
            ? UnitNames.Normalize(agent.Type) : null;

    // The journal knows a unit only by its primary name, and journalctl does not resolve aliases.
    private static async Task<string> PrimaryName(string unit, CancellationToken cancel)
    {
        using var bus = new SystemdBus(SystemdBus.DefaultRunDirectory);
        using var timeout = new CancellationTokenSource(s_lookupTimeout, TimeProvider.System);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        return bus.IsAvailable && await bus.Connect(limit.Token) is ({ } connection, _)
            && await UnitLookup.Find(bus, connection, unit, limit.Token)
                is UnitReply<(string Name, string Path)>.Answered found
            ? found.Value.Name : unit;
    }

    // The failure has the cluster's time, and the journal the host's.
    private static long? FailedAt(Cib cib, string self, HostRequest request, long clockOffset) =>
        request.Words.Contains(OfFailure) ? LastFailureOf(cib, self, request.Name) + clockOffset : null;

    private static double? SecondsOf(string line) =>
        double.TryParse(line.Split(' ', 2)[0], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var at)
            && at is >= 0 and < uint.MaxValue ? at : null;

    [GeneratedRegex(@"\A--(since|until)=@[0-9]{1,11}\z")]
    private static partial Regex PeriodLimit();
}
