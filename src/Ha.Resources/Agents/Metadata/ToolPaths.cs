using System.Text.RegularExpressions;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Agents find the helper commands by their PATH, where ours are the first; a few have the whole path of
/// Pacemaker's in their text (storage-mon: /usr/sbin/attrd_updater), and call nothing where that is missing.</summary>
internal static partial class ToolPaths
{
    private const int MostCharacters = 1 << 20;

    /// <summary>A sentence for each command that an agent would not find.</summary>
    /// <param name="agent">Path of the agent.</param>
    /// <param name="isThere">Is there such a file?</param>
    public static IReadOnlyList<string> Missing(string agent, Func<string, bool> isThere)
    {
        try
        {
            return new FileInfo(agent).Length > MostCharacters ? [] : MissingIn(File.ReadAllText(agent), isThere);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>The same for its text.</summary>
    public static IReadOnlyList<string> MissingIn(string text, Func<string, bool> isThere) =>
    [
        .. Whole().Matches(text).Select(match => match.Groups[1].Value).Distinct(StringComparer.Ordinal)
            .Where(path => !isThere(path))
            .Select(path => $"its agent calls {path}, which is not here; link it: ln -s /run/ha/tools/{Path.GetFileName(path)} {path}"),
    ];

    [GeneratedRegex(
        @"^[^#\n]*(?<![\w/.}])(/usr/sbin/(?:attrd_updater|crm_(?:attribute|master|resource|node|mon)|cibadmin|stonith_admin))\b",
        RegexOptions.Multiline)]
    private static partial Regex Whole();
}
