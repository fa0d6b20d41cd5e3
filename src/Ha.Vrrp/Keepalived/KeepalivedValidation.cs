using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Keepalived;

/// <summary>Reads an imported configuration as <c>ha vrrp check</c> does, without the checks against a host. An import
/// that reports no problem has therefore written a valid file.</summary>
internal static partial class KeepalivedValidation
{
    private const string FileName = "imported";

    /// <summary>Returns a problem for each error in the text, at the line of the keepalived block that caused
    /// it.</summary>
    /// <param name="text">The imported configuration.</param>
    /// <param name="file">The file that the text was written from.</param>
    public static IEnumerable<string> Problems(string text, KeepalivedFile file)
    {
        var (section, diagnostics) = VrrpReader.ReadFile(FileName, Encoding.UTF8.GetBytes(text));
        var errors = section is null
            ? diagnostics.Where(item => item.Severity == Severity.Error)
                .Select(item => (item.At.Line, Text: item.Fix.Length > 0 ? $"{item.Message}; {item.Fix}" : item.Message))
            : VrrpConfigResolver.Of(section, file.Node, null).Mistakes.Select(WithoutPlace);
        var paths = PathsOf(text);
        return errors.Select(error => SourceOf(paths.ElementAtOrDefault(error.Line - 1), file) is { } source
            ? $"{source.Line}: {source.Name} {source.Value} gives an invalid configuration ({PlainText.Line(error.Text)}); correct this block and import again"
            : $"1: the imported configuration is invalid ({PlainText.Line(error.Text)})");
    }

    private static (int Line, string Text) WithoutPlace(string error) => Place().Match(error) is { Success: true } place
        ? (int.Parse(place.Groups[1].Value, CultureInfo.InvariantCulture), error[place.Length..])
        : (0, error);

    // Returns the keys that each line is under. In the imported text, each level is indented by two more spaces.
    private static List<(string? Root, string? Section, string? Item)> PathsOf(string text)
    {
        var (paths, keys) = (new List<(string?, string?, string?)>(), new string?[3]);
        foreach (var line in text.Split('\n'))
        {
            if (Key().Match(line) is { Success: true } key)
            {
                keys[key.Groups[1].Length / 2] = key.Groups[2].Value;
            }

            paths.Add((keys[0], keys[1], keys[2]));
        }

        return paths;
    }

    private static KeepalivedStatement? SourceOf(
        (string? Root, string? Section, string? Item) path, KeepalivedFile file)
    {
        if (path.Root == "balancers")
        {
            return file.Balancers.GetValueOrDefault(NameOf(path.Section)).Source;
        }

        string[] keywords = path.Section switch
        {
            "routers" => ["vrrp_instance"],
            "sync-groups" => ["vrrp_sync_group"],
            "checks" => ["vrrp_script", "vrrp_track_process", "track_process", "vrrp_track_file", "track_file"],
            _ => [],
        };
        return keywords.SelectMany(keyword => file.Blocks(keyword, NameOf(path.Item))).FirstOrDefault();
    }

    private static string NameOf(string? key) =>
        HoconDocument.ParseText($"{key} = 0").Root is HoconObject { Fields: [var field] } ? field.Name : "";

    [GeneratedRegex("""^((?:  ){0,2})("(?:[^"\\]|\\.)*"|[^\s"]+) """)]
    private static partial Regex Key();

    [GeneratedRegex($"^{FileName}:([0-9]+)(:[0-9]+)?: ")]
    private static partial Regex Place();
}
