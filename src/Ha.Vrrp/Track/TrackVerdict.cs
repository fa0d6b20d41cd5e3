using Ha.Resources.Checks;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Track;

/// <summary>The state of one VRRP check.</summary>
/// <param name="IsGood">True if the check currently counts as passing.</param>
/// <param name="InARow">The number of consecutive results that contradict <paramref name="IsGood"/>.</param>
/// <param name="Value">For a file check, the number in the file; otherwise 0.</param>
public readonly record struct TrackState(bool IsGood, int InARow, int Value);

/// <summary>Applies rise and fall thresholds to check results, and combines a router's checks into a fault count and a
/// priority adjustment.</summary>
public static class TrackVerdict
{
    // As in keepalived, a file check is a fault if its value times its weight is below this.
    private const int FaultUnder = -253;

    /// <summary>Returns a check's state after one more result.</summary>
    /// <param name="check">The check's configuration.</param>
    /// <param name="state">The previous state; null before the first result, which takes effect immediately.</param>
    /// <param name="isGood">True if the check passed.</param>
    /// <param name="value">For a file check, the number in the file.</param>
    public static TrackState Update(VrrpCheck check, TrackState? state, bool isGood, int value)
    {
        var next = new RiseAndFall(state?.IsGood ?? isGood, state?.InARow ?? 0).After(isGood, check.Rise, check.Fall);
        return new TrackState(next.IsGood, next.InARow, value);
    }

    /// <summary>Combines the checks of one router.</summary>
    /// <returns>The number of checks that cause a fault, and the total priority adjustment.</returns>
    public static (int Faults, int Weight) Sum(IEnumerable<(VrrpCheck Check, TrackState State)> checks)
    {
        var faults = 0;
        var weight = 0;
        foreach (var (check, state) in checks)
        {
            var isGood = state.IsGood != check.IsReversed;
            if (check.File.Length > 0 && check.Weight != 0)
            {
                var product = (long)check.Weight * state.Value * (check.IsReversed ? -1 : 1);
                faults += product < FaultUnder ? 1 : 0;
                weight += (int)Math.Clamp(product, -254, 254);
            }
            else if (check.Weight != 0)
            {
                weight += check.Weight < 0 == !isGood ? check.Weight : 0;
            }
            else if (check.IsFault && !isGood)
            {
                faults++;
            }
        }

        return (faults, weight);
    }
}
