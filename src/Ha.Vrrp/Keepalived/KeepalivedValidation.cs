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
    /// <param name="statements">The top-level statements of keepalived.conf.</param>
    public static IEnumerable<string> Problems(
        string text, KeepalivedFile file, IReadOnlyList<KeepalivedStatement> statements)
    {
        var (section, diagnostics) = VrrpReader.ReadFile(FileName, Encoding.UTF8.GetBytes(text));
        var errors = section is null
            ? diagnostics.Where(item => item.Severity == Severity.Error)
                .Select(item => (item.At.Line, Text: item.Fix.Length > 0 ? $"{item.Message}; {item.Fix}" : item.Message))
            : VrrpConfigResolver.Of(section, file.Node, null).Mistakes.Select(WithoutPlace);
        var lines = text.Split('\n');
        return errors.Select(error => SourceOf(lines, error.Line, file, statements) is { } source
            ? $"{source.Line}: {source.Name} {source.Value} gives an invalid configuration ({PlainText.Line(error.Text)}); correct this block and import again"
            : $"1: the imported configuration is invalid ({PlainText.Line(error.Text)})");
    }

    private static (int Line, string Text) WithoutPlace(string error) => Place().Match(error) is { Success: true } place
        ? (int.Parse(place.Groups[1].Value, CultureInfo.InvariantCulture), error[place.Length..])
        : (0, error);

    // In the imported text, a section such as "routers" is indented by two spaces, and each of its items by four.
    private static KeepalivedStatement? SourceOf(
        string[] lines, int line, KeepalivedFile file, IReadOnlyList<KeepalivedStatement> statements)
    {
        var before = lines.Take(line).ToList();
        string Heading(int indent) =>
            before.FindLast(one => one.Length - one.TrimStart().Length == indent)?.TrimStart() ?? "";
        if (Heading(0).StartsWith("balancers ", StringComparison.Ordinal))
        {
            return file.Balancers.Find(one => one.Name == Heading(2).Split(' ')[0]).Source;
        }

        string[] keywords = Heading(2).Split(' ')[0] switch
        {
            "routers" => ["vrrp_instance"],
            "sync-groups" => ["vrrp_sync_group"],
            "checks" => ["vrrp_script", "vrrp_track_process", "track_process", "vrrp_track_file", "track_file"],
            _ => [],
        };
        var item = Heading(4);
        return statements.FirstOrDefault(statement => keywords.Contains(statement.Name)
            && item.StartsWith($"{HoconWriter.Key(statement.Value)} ", StringComparison.Ordinal));
    }

    [GeneratedRegex($"^{FileName}:([0-9]+)(:[0-9]+)?: ")]
    private static partial Regex Place();
}
