using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>Whom a fencing level is for, as a cluster file has it: the name of a node, a pattern between two slashes
/// that its name fits, or an attribute and the value that the node has.</summary>
public static class FencingTarget
{
    /// <summary>The text for a level.</summary>
    public static string Of(FencingLevel level) =>
        level.Target ?? (level.TargetPattern is { } pattern ? $"/{pattern}/" : $"{level.TargetAttribute}={level.TargetValue}");

    /// <summary>A level for whom the text means.</summary>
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

    /// <summary>Levels with the ids and numbers that they have in a cluster file: one after the other for each target,
    /// in the order in which the targets come.</summary>
    public static ValueList<FencingLevel> Numbered(IEnumerable<FencingLevel> levels)
    {
        var others = 0;
        return levels.GroupBy(Of, StringComparer.Ordinal).SelectMany(target =>
        {
            // A pattern is no part of a name.
            var name = target.First().Target ?? string.Create(CultureInfo.InvariantCulture, $"several-{++others}");
            return target.OrderBy(level => level.Index).Select((level, index) => level with
            {
                Id = string.Create(CultureInfo.InvariantCulture, $"{name}-{index + 1}"),
                Index = index + 1,
            });
        }).ToValueList();
    }
}
