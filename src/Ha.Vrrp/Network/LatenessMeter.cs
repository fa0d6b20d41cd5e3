using System.Numerics;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>Measures how late the real-time thread wakes up, in a histogram with power-of-two buckets whose old samples
/// decay.</summary>
public sealed class LatenessMeter
{
    private const int Buckets = 40;

    // When the total count reaches this value, all buckets are halved, so that old samples fade. At 100 advertisements
    // per second, that first happens after five minutes.
    private const int HalfLife = 32_768;

    private readonly long[] _counts = new long[Buckets];
    private long _sum;

    /// <summary>The highest lateness so far, in nanoseconds.</summary>
    public long Worst { get; private set; }

    /// <summary>The total number of samples.</summary>
    public long Count { get; private set; }

    /// <summary>Adds a sample.</summary>
    public void Add(long nanoseconds)
    {
        var late = Math.Max(0, nanoseconds);
        var bucket = late == 0 ? 0 : Math.Min(Buckets - 1, BitOperations.Log2((ulong)late) + 1);
        _counts[bucket]++;
        _sum++;
        Count++;
        Worst = Math.Max(Worst, late);
        if (_sum >= HalfLife)
        {
            Decay();
        }
    }

    /// <summary>Returns an upper bound for a quantile of the lateness, in nanoseconds.</summary>
    /// <param name="share">The quantile, such as 0.999.</param>
    public long Quantile(double share)
    {
        var wanted = (long)Math.Ceiling(_sum * share);
        long seen = 0;
        for (var bucket = 0; bucket < Buckets; bucket++)
        {
            seen += _counts[bucket];
            if (seen >= wanted)
            {
                return bucket == 0 ? 0 : Math.Min(Worst, 1L << bucket);
            }
        }

        return Worst;
    }

    /// <summary>The shortest advertisement interval that this host can sustain, in nanoseconds. It is four times the
    /// 99.9th percentile of the wake-up lateness, and at least one centisecond. Backups wait three intervals, so they
    /// tolerate twelve times that lateness.</summary>
    public long MinIntervalNs => Math.Max(VirtualRouterTimes.CentisecondNs, _sum < 1000 ? 0 : 4 * Quantile(0.999));

    private void Decay()
    {
        _sum = 0;
        for (var bucket = 0; bucket < Buckets; bucket++)
        {
            _counts[bucket] /= 2;
            _sum += _counts[bucket];
        }
    }
}
