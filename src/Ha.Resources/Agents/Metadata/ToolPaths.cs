using System.Text.RegularExpressions;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Detects agents that call Pacemaker's helper commands by a path that does not exist. Most agents use PATH,
/// where the daemon's replacements come first, but a few hard-code Pacemaker's location (storage-mon calls
/// /usr/sbin/attrd_updater).</summary>
internal static partial class ToolPaths
{
    private const int MaxCharacters = 1 << 20;

    /// <summary>Returns a warning for each hard-coded helper command that is missing.</summary>
    /// <param name="agent">The agent's path.</param>
    /// <param name="isThere">Tests whether a file exists.</param>
    public static IReadOnlyList<string> Missing(string agent, Func<string, bool> isThere)
    {
        try
        {
            return new FileInfo(agent).Length > MaxCharacters ? [] : MissingIn(File.ReadAllText(agent), isThere);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Returns a warning for each missing helper command that is hard-coded in the given agent
    /// source.</summary>
    public static IReadOnlyList<string> MissingIn(string text, Func<string, bool> isThere) =>
    [
        .. HardCodedPath().Matches(text).Select(match => match.Groups[1].Value).Distinct(StringComparer.Ordinal)
            .Where(path => !isThere(path))
            .Select(path => $"the agent calls {path}, which does not exist on this host. To provide it, run 'ln -s /run/ha/tools/{Path.GetFileName(path)} {path}'"),
    ];

    [GeneratedRegex(
        @"^[^#\n]*(?<![\w/.}])(/usr/sbin/(?:attrd_updater|crm_(?:attribute|master|resource|node|mon)|cibadmin|stonith_admin))\b",
        RegexOptions.Multiline)]
    private static partial Regex HardCodedPath();
}
