using Ha.Hocon;

namespace Ha.Databases;

/// <summary>Parses the kinds of parameters that all database agents have.</summary>
internal static class DatabaseParameters
{
    /// <summary>What <see cref="DurationOf"/> accepts, for error messages.</summary>
    public const string Duration = "a duration from 1s to 600s";

    /// <summary>Parses a duration in any unit; seconds by default. Returns null if it is invalid.</summary>
    public static TimeSpan? DurationOf(string text) =>
        HoconUnits.TryDuration(text, "s", out var value).Length == 0 && value.TotalSeconds is >= 1 and <= 600
            ? value : null;
}
