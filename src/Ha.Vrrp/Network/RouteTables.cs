using System.Globalization;

namespace Ha.Vrrp.Network;

/// <summary>Resolves routing table names from iproute2's rt_tables files. Source: ip-route(8).</summary>
public static class RouteTables
{
    private static readonly string[] s_directories = ["/etc/iproute2", "/usr/share/iproute2", "/usr/lib/iproute2"];

    /// <summary>Returns the number of a routing table.</summary>
    /// <param name="name">A table name or number.</param>
    /// <returns>0 if the name is unknown.</returns>
    public static uint NumberOf(string name) => name switch
    {
        "main" => 254,
        "local" => 255,
        "default" => 253,
        _ when uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => Files().SelectMany(Lines).FirstOrDefault(line => line.Name == name).Number,
    };

    private static IEnumerable<string> Files() => s_directories.SelectMany(folder =>
        Directory.Exists($"{folder}/rt_tables.d")
            ? Directory.EnumerateFiles($"{folder}/rt_tables.d", "*.conf").Order(StringComparer.Ordinal).Prepend($"{folder}/rt_tables")
            : [$"{folder}/rt_tables"]);

    private static IEnumerable<(string Name, uint Number)> Lines(string file)
    {
        string[] lines;
        try
        {
            lines = File.ReadAllLines(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }

        return lines.Select(line => line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length == 2 && uint.TryParse(words[0], out _))
            .Select(words => (words[1], uint.Parse(words[0], CultureInfo.InvariantCulture)));
    }
}
