using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Reports;

/// <summary>Tells packet loss from a rate limit by the answers to a burst of pings. Pure functions.</summary>
/// <remarks>A router with a limit answers the first pings and drops the rest. Only loss leaves gaps, after which
/// answers follow.</remarks>
internal static class PingBursts
{
    /// <summary>Some gateways ban a host that sends more than ten pings at once.</summary>
    public const int FirstPings = 8;

    /// <summary>With these, a loss of 1 % is taken for a fault once in several thousand times.</summary>
    public const int MorePings = 22;

    private const int MinLost = 4, MinGaps = 2;

    public static bool NeedsMore(ValueList<bool> answers) => GapsIn(answers) > 0;

    public static bool IsWhole(ValueList<bool> answers) => !answers.IsEmpty && !answers.Contains(false);

    public static Reach ReachOf(ValueList<bool> answers) => !answers.Contains(true) ? Reach.No
        : answers.Count(one => !one) >= MinLost && GapsIn(answers) >= MinGaps ? Reach.Partly : Reach.Yes;

    private static int GapsIn(ValueList<bool> answers) =>
        answers.Zip(answers.Skip(1)).Count(pair => pair is (false, true));
}
