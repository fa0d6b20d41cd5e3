using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Ha.Testing;

/// <summary>Polls until a condition holds, and fails the test if it never does.</summary>
internal static class Eventually
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);

    /// <summary>The limit only turns a hang into a failure. It is far longer than any wait on a busy machine, and says
    /// nothing about how fast the product must be.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromMinutes(4);

    /// <param name="condition">Polled until it returns true. An exception fails the test at once.</param>
    /// <param name="what">Names the condition in the failure message; by default its source text.</param>
    /// <param name="details">Called on failure, to add logs or state to the message.</param>
    /// <param name="interval">The pause between polls, for conditions that are expensive to check.</param>
    public static void True(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "",
        Func<string>? details = null, TimeSpan? interval = null)
    {
        var start = Stopwatch.GetTimestamp();
        while (!condition())
        {
            FailAfterLimit(start, what, details);
            Thread.Sleep(interval ?? s_interval);
        }
    }

    /// <summary>Like <see cref="True"/>, without blocking a thread.</summary>
    public static async Task TrueAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "",
        Func<string>? details = null)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            FailAfterLimit(start, what, details);
            await Task.Delay(s_interval);
        }
    }

    /// <summary>Polls until a value is the expected one. The failure message shows the last value.</summary>
    public static Task EqualAsync(string expected, Func<Task<string>> read, Func<string>? details = null)
    {
        var actual = "";
        return TrueAsync(
            async () => (actual = await read()) == expected, $"'{expected}'", () => $"last value: '{actual}'\n{details?.Invoke()}");
    }

    private static void FailAfterLimit(long start, string what, Func<string>? details)
    {
        if (Stopwatch.GetElapsedTime(start) > Limit)
        {
            Assert.Fail($"waited {Limit.TotalSeconds} s for {what}\n{details?.Invoke()}");
        }
    }
}
