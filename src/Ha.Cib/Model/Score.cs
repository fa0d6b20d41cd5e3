using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>A placement score from -1,000,000 (-INFINITY, a ban) to 1,000,000 (INFINITY, mandatory). Addition
/// saturates: -INFINITY overrides everything, and INFINITY overrides any finite score. Source: Pacemaker Explained,
/// "Scores".</summary>
public readonly record struct Score : IComparable<Score>
{
    /// <summary>The number that represents INFINITY.</summary>
    public const int InfinityValue = 1_000_000;

    private Score(int value) => Value = value;

    /// <summary>The numeric value, from -1,000,000 to 1,000,000.</summary>
    public int Value { get; }

    /// <summary>The score INFINITY, which makes a constraint mandatory.</summary>
    public static Score Infinity => new(InfinityValue);

    /// <summary>The score -INFINITY, which bans a node.</summary>
    public static Score MinusInfinity => new(-InfinityValue);

    /// <summary>The neutral score.</summary>
    public static Score Zero => default;

    /// <summary>True for -INFINITY, which no other score can outweigh.</summary>
    public bool IsBan => Value <= -InfinityValue;

    /// <summary>True for positive INFINITY.</summary>
    public bool IsInfinity => Value >= InfinityValue;

    /// <summary>Converts a number to a score, clamped to plus or minus INFINITY.</summary>
    public static Score Of(long value) => new((int)Math.Clamp(value, -InfinityValue, InfinityValue));

    /// <summary>Adds two scores; see <see cref="Add"/>.</summary>
    public static Score operator +(Score left, Score right) => left.Add(right);

    /// <summary>Adds a score. The result is -INFINITY if either score is, otherwise INFINITY if either score is, and
    /// otherwise the clamped sum.</summary>
    public Score Add(Score other) =>
        IsBan || other.IsBan ? MinusInfinity
        : IsInfinity || other.IsInfinity ? Infinity
        : Of((long)Value + other.Value);

    /// <summary>Parses an integer, INFINITY, +INFINITY or -INFINITY.</summary>
    public static bool TryParse(string text, out Score score)
    {
        switch (text)
        {
            case "INFINITY" or "+INFINITY" or "infinity" or "+infinity":
                score = Infinity;
                return true;
            case "-INFINITY" or "-infinity":
                score = MinusInfinity;
                return true;
            default:
                var isNumber = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
                    out var value);
                score = isNumber ? Of(value) : Zero;
                return isNumber;
        }
    }

    /// <inheritdoc/>
    public int CompareTo(Score other) => Value.CompareTo(other.Value);

    /// <summary>Formats the score as a number, INFINITY or -INFINITY.</summary>
    public override string ToString() =>
        IsBan ? "-INFINITY" : IsInfinity ? "INFINITY" : Value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Compares two scores numerically.</summary>
    public static bool operator <(Score left, Score right) => left.Value < right.Value;

    /// <summary>Compares two scores numerically.</summary>
    public static bool operator >(Score left, Score right) => left.Value > right.Value;

    /// <summary>Compares two scores numerically.</summary>
    public static bool operator <=(Score left, Score right) => left.Value <= right.Value;

    /// <summary>Compares two scores numerically.</summary>
    public static bool operator >=(Score left, Score right) => left.Value >= right.Value;
}
