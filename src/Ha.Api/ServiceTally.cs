using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Api.Replies;

namespace Ha.Api;

/// <summary>Computes outages from the results of requests, in the order in which they were sent. An outage lasts from
/// the last successful request before a failure to the next successful one.</summary>
internal sealed class ServiceTally
{
    private const int MaxErrorKinds = 10;
    private const int MaxPendingRequests = 200;

    private readonly Dictionary<string, int> _errors = new(StringComparer.Ordinal);
    private (TimeSpan Length, TimeSpan At) _longest;
    private TimeSpan _lastSuccessAt;
    private TimeSpan _lastAt;
    private int _requests;
    private int _failed;
    private int _outages;

    /// <summary>True if the latest request failed.</summary>
    public bool IsDown { get; private set; }

    /// <summary>Adds the result of a request.</summary>
    /// <param name="at">When it was sent, since the start of the test.</param>
    /// <param name="error">Its error; null on success.</param>
    public void Add(TimeSpan at, string? error)
    {
        (_requests, _lastAt) = (_requests + 1, at);
        if ((IsDown || error is not null) && at - _lastSuccessAt > _longest.Length)
        {
            _longest = (at - _lastSuccessAt, _lastSuccessAt);
        }

        if (error is null)
        {
            (_lastSuccessAt, IsDown) = (at, false);
            return;
        }

        (_failed, _outages, IsDown) = (_failed + 1, _outages + (IsDown ? 0 : 1), true);
        if (_errors.Count < MaxErrorKinds || _errors.ContainsKey(error))
        {
            _errors[error] = _errors.GetValueOrDefault(error) + 1;
        }
    }

    /// <summary>Sends requests at a fixed rate without waiting for earlier ones, so that a request that hangs does not
    /// lengthen the measured outage.</summary>
    /// <param name="send">Sends a request, and returns its error or null.</param>
    /// <param name="interval">The time between requests.</param>
    /// <param name="began">The timestamp of the start of the test.</param>
    /// <param name="isWanted">Returns false to end.</param>
    public async Task Measure(Func<Task<string?>> send, TimeSpan interval, long began, Func<bool> isWanted)
    {
        var pending = new Queue<(TimeSpan At, Task<string?> Error)>();
        var isSending = true;
        while ((isSending = isSending && isWanted()) || pending.Count > 0)
        {
            if (isSending && pending.Count < MaxPendingRequests)
            {
                pending.Enqueue((TimeProvider.System.GetElapsedTime(began), send()));
            }

            await Task.Delay(interval, TimeProvider.System);
            while (pending.TryPeek(out var first) && first.Error.IsCompleted)
            {
                Add(first.At, await pending.Dequeue().Error);
            }
        }
    }

    public AvailabilityReply Reply(int? runExitCode) => new(
        !IsDown, Math.Round(_lastAt.TotalMilliseconds), _requests, _failed, _outages,
        Math.Round(_longest.Length.TotalMilliseconds), Math.Round(_longest.At.TotalMilliseconds),
        [
            .. _errors.OrderByDescending(one => one.Value).ThenBy(one => one.Key, StringComparer.Ordinal)
                .Select(one => new FailoverErrorReply(UserText.Printable(one.Key), one.Value)),
        ],
        runExitCode);

    public static string Text(AvailabilityReply reply) =>
        (!reply.Good ? "BAD: The service did not recover.\n"
            : reply.RunExitCode is not (null or 0) ? $"NOT TESTED: Your --run command, which should have caused the failover, exited with status {reply.RunExitCode}.\n"
            : reply.Outages == 0 ? "GOOD: No request failed.\n" : "GOOD: The service recovered.\n")
        + $"requests        {reply.Requests} in {reply.LengthMs / 1000:0.0} s, {reply.Failed} failed\n"
        + $"outages         {reply.Outages}\n"
        + (reply.Outages == 0 ? "" : $"longest outage  {reply.LongestGapMs / 1000:0.00} s, starting {reply.GapBeganMs / 1000:0.0} s into the test\n")
        + string.Concat(reply.Errors.Select(error => $"  {error.Count,6} × {error.Text}\n"));
}

/// <summary>The result of <c>ha test failover</c> for a TCP or HTTP service. Schema ha/availability/1.</summary>
/// <param name="Good">True if the service responded at the end of the test.</param>
/// <param name="LengthMs">The duration of the test.</param>
/// <param name="Requests">The number of requests.</param>
/// <param name="Failed">The number of failed requests.</param>
/// <param name="Outages">The number of runs of consecutive failures.</param>
/// <param name="LongestGapMs">The duration of the longest outage.</param>
/// <param name="GapBeganMs">When it began, since the start of the test.</param>
/// <param name="Errors">The errors, most frequent first.</param>
/// <param name="RunExitCode">The exit code of the --run command; omitted if it did not run.</param>
internal sealed record AvailabilityReply(
    bool Good, double LengthMs, int Requests, int Failed, int Outages, double LongestGapMs, double GapBeganMs,
    IReadOnlyList<FailoverErrorReply> Errors, int? RunExitCode)
{
    public string Schema { get; init; } = "ha/availability/1";
}

/// <summary>The source-generated JSON serializer for <see cref="AvailabilityReply"/>.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(AvailabilityReply))]
internal sealed partial class AvailabilityJson : JsonSerializerContext;
