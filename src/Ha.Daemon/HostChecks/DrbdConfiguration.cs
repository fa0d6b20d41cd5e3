using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>The settings of drbd.conf and the files that it includes. Source: drbd.conf(5), for DRBD 8.4 and
/// 9.</summary>
internal sealed partial class DrbdConfiguration
{
    /// <summary>The file that DRBD reads by default.</summary>
    public const string DefaultPath = "/etc/drbd.conf";

    /// <summary>Ends a loop of includes.</summary>
    private const int MaxFiles = 1000;

    private const string Common = "common";

    // The values, by the top-level section ("common" or "resource NAME") and the keyword. DRBD has moved keywords
    // between inner sections, as fencing from disk to net, so those are not distinguished.
    private readonly Dictionary<(string Section, string Keyword), string> _values = [];
    private readonly HashSet<(string Section, string Path)> _devices = [];
    private readonly HashSet<(string Section, string? Host, string Path)> _disks = [];
    private readonly List<string> _open = [];
    private int _files;

    /// <summary>Reads a file. What cannot be read or parsed is left out.</summary>
    public static DrbdConfiguration Read(IHostReader host, string path)
    {
        var configuration = new DrbdConfiguration();
        configuration.Add(host, path);
        return configuration;
    }

    /// <summary>True if the resource is defined.</summary>
    public bool Has(string resource) => _values.Keys.Any(key => key.Section == $"resource {resource}");

    /// <summary>Returns a resource's own or inherited setting; empty if it is not set.</summary>
    public string Value(string resource, string keyword) =>
        _values.GetValueOrDefault(($"resource {resource}", keyword)) ?? _values.GetValueOrDefault((Common, keyword)) ?? "";

    /// <summary>Returns the path of a resource's device; null unless all its volumes and hosts have the same
    /// one.</summary>
    public string? Device(string resource) =>
        _devices.Where(one => one.Section == $"resource {resource}").ToList() is [var only] ? only.Path : null;

    /// <summary>Returns the disks on which a host stores a resource's data.</summary>
    public IEnumerable<string> Disks(string resource, string host) => _disks
        .Where(one => one.Section == $"resource {resource}" && (one.Host is null || one.Host == $"on {host}"))
        .Select(one => one.Path);

    [GeneratedRegex("""#.*|"(?:[^"\\]|\\.)*"|[{};]|[^\s{};"#]+""", RegexOptions.NonBacktracking)]
    private static partial Regex Token();

    private void Add(IHostReader host, string path)
    {
        var words = new List<string>();
        foreach (var token in Token().Matches(++_files > MaxFiles ? "" : host.Read(path)).Select(match => match.Value))
        {
            switch (token)
            {
                case ['#', ..]:
                    continue;
                case "{":
                    _open.Add(string.Join(' ', words));
                    break;
                case "}" when _open.Count > 0:
                    _open.RemoveAt(_open.Count - 1);
                    break;
                case ";" when _open.Contains("skip"):
                    break;
                case ";" when words is ["include" or "template-file", var pattern]:
                    Include(host, Path.Combine(Path.GetDirectoryName(path) ?? "/", pattern));
                    break;
                case ";" when words is ["device", var first, ..] && _open.Count > 0:
                    _devices.Add((_open[0], first == "minor" ? $"/dev/drbd{words[^1]}" : first));
                    _values[(_open[0], words[0])] = first;
                    break;
                case ";" when words is ["disk", ['/', ..] disk] && _open.Count > 0:
                    _disks.Add((_open[0], _open.Find(one => one.StartsWith("on ", StringComparison.Ordinal)), disk));
                    _values[(_open[0], words[0])] = disk;
                    break;
                case ";" when words.Count > 0 && _open.Count > 0:
                    _values[(_open[0], words[0])] = string.Join(' ', words.Skip(1));
                    break;
                case not (";" or "}"):
                    words.Add(token.Trim('"'));
                    continue;
            }

            words.Clear();
        }
    }

    private void Include(IHostReader host, string pattern)
    {
        var directory = Path.GetDirectoryName(pattern) ?? "/";
        foreach (var name in host.List(directory)
            .Where(name => FileSystemName.MatchesSimpleExpression(Path.GetFileName(pattern), name, ignoreCase: false)))
        {
            Add(host, Path.Combine(directory, name));
        }
    }
}
