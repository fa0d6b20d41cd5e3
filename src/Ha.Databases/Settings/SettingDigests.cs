using System.IO.Enumeration;
using System.Security.Cryptography;
using System.Text;

namespace Ha.Databases.Settings;

/// <summary>Compares the settings of two servers by their digests, so that no value leaves its node. The text is a
/// stored format: "1", followed by NAME=DIGEST for each setting.</summary>
public static class SettingDigests
{
    private const string Format = "1";
    private const int MaxSettings = 400;
    private const int ShownNames = 8;

    /// <summary>Returns the text for the settings that do not have their default value.</summary>
    public static string Of(IEnumerable<(string Name, string Value)> settings) => string.Join(
        ' ',
        settings.Select(one => $"{one.Name}={Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(one.Value)), 0, 3)}")
            .Order(StringComparer.Ordinal).Take(MaxSettings).Prepend(Format));

    /// <summary>Returns a warning if a replica's settings differ from the primary's. Returns empty if they do not, or
    /// if either is unknown.</summary>
    /// <param name="local">The patterns of the names that may differ.</param>
    public static string Difference(string? own, string? primary, string local)
    {
        if (own?.Split(' ') is not [Format, .. var ours] || primary?.Split(' ') is not [Format, .. var theirs])
        {
            return "";
        }

        var names = ours.Except(theirs).Concat(theirs.Except(ours)).Select(word => word.Split('=')[0]).Distinct()
            .Where(name => !Matches(local, name)).Order(StringComparer.Ordinal).ToList();
        var shown = string.Join(", ", names.Take(ShownNames)) + (names.Count > ShownNames ? " and more" : "");
        return names.Count == 0 ? ""
            : $"its configuration differs from the primary's in {shown}, which clients would notice after a failover. "
                + "Configure and reload all servers alike, or list what may differ in the resource parameter local_settings";
    }

    /// <summary>True if a name matches one of the patterns, which are separated by spaces or commas.</summary>
    public static bool Matches(string patterns, string name) =>
        patterns.Split([' ', ',', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name));
}
