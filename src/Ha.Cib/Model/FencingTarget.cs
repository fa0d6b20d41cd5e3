using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>Converts the target of a fencing level to and from its syntax in the configuration file: a node name,
/// /pattern/, or attribute=value.</summary>
public static class FencingTarget
{
    /// <summary>Formats the target of a level.</summary>
    public static string Of(FencingLevel level) =>
        level.Target ?? (level.TargetPattern is { } pattern ? $"/{pattern}/" : $"{level.TargetAttribute}={level.TargetValue}");

    /// <summary>Parses a target and returns a level that has only its target set.</summary>
    public static FencingLevel Read(string text)
    {
        if (text.Length > 2 && text[0] == '/' && text[^1] == '/')
        {
            return new FencingLevel { TargetPattern = text[1..^1] };
        }

        var at = text.IndexOf('=', StringComparison.Ordinal);
        return at > 0
            ? new FencingLevel { TargetAttribute = text[..at], TargetValue = text[(at + 1)..] }
            : new FencingLevel { Target = text };
    }

    /// <summary>Returns the levels with the IDs and indexes that they would get from a configuration file. The indexes
    /// of each target are consecutive from 1, and targets stay in order of appearance.</summary>
    public static ValueList<FencingLevel> Numbered(IEnumerable<FencingLevel> levels)
    {
        var others = 0;
        return levels.GroupBy(Of, StringComparer.Ordinal).SelectMany(target =>
        {
            // A pattern or attribute cannot be used in an ID, so such targets are numbered.
            var name = target.First().Target ?? string.Create(CultureInfo.InvariantCulture, $"several-{++others}");
            return target.OrderBy(level => level.Index).Select((level, index) => level with
            {
                Id = string.Create(CultureInfo.InvariantCulture, $"{name}-{index + 1}"),
                Index = index + 1,
            });
        }).ToValueList();
    }
}
