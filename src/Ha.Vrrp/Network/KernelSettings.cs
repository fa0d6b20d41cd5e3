using System.Globalization;
using System.Text;

namespace Ha.Vrrp.Network;

/// <summary>Applies sysctl values and later restores the originals. The originals are also saved in a file, so that
/// they survive a crash. Several VRRP processes on a host may set the same sysctl. They all record the original value
/// that the first process found, and the last process to exit restores it.</summary>
/// <param name="stateFile">The file for the original values; null for none.</param>
/// <param name="root">/proc/sys, or a test directory.</param>
public sealed class KernelSettings(string? stateFile, string root = "/proc/sys")
{
    private readonly Dictionary<string, string> _before = new(StringComparer.Ordinal);
    private readonly Dictionary<string, KernelSetting> _wanted = new(StringComparer.Ordinal);
    private readonly HashSet<string> _loosened = new(StringComparer.Ordinal);

    /// <summary>Loads the original values that an earlier run saved and did not restore.</summary>
    public void LoadOriginals()
    {
        if (stateFile is null || !File.Exists(stateFile))
        {
            return;
        }

        foreach (var line in File.ReadLines(stateFile))
        {
            if (line.Split('=', 2) is [var path, var value] && File.Exists(Path.Combine(root, path)))
            {
                _before.TryAdd(path, value);
            }
        }
    }

    /// <summary>Applies settings, skipping those that this kernel does not have.</summary>
    /// <returns>A message for each setting that could not be written.</returns>
    public IReadOnlyList<string> Apply(IEnumerable<KernelSetting> settings, bool isOurDevice = false)
    {
        var failed = new List<string>();
        foreach (var setting in settings)
        {
            if (Read(setting.Path) is not { } before)
            {
                continue;
            }

            _wanted[setting.Path] = setting;
            if (!isOurDevice)
            {
                _before.TryAdd(setting.Path, Others().GetValueOrDefault(setting.Path) ?? before);
            }

            if (before != setting.Value && !TryWrite(setting.Path, setting.Value))
            {
                failed.Add($"Cannot change sysctl {setting.Path} from {before} to {setting.Value}; check that ha may write to /proc/sys. The virtual routers (VRRP) need this value, because {setting.Why}.");
            }
        }

        SaveOriginals();
        return failed;
    }

    /// <summary>Moves the rp_filter value from "all" to the individual interfaces, so that a macvlan can turn it
    /// off.</summary>
    public void LiftReversePathFilter()
    {
        var directory = Path.Combine(root, "net/ipv4/conf");
        if (!Directory.Exists(directory))
        {
            return;
        }

        var own = Directory.GetDirectories(directory).Select(path => Path.GetFileName(path))
            .Where(name => name != "all")
            .ToDictionary(name => name, name => NumberOf($"net/ipv4/conf/{name}/rp_filter"), StringComparer.Ordinal);
        _ = Apply(RequiredSysctls.LiftReversePathFilter(NumberOf(RequiredSysctls.GlobalFilter), own));
    }

    /// <summary>Reapplies settings that another program has changed.</summary>
    /// <param name="isComplete">False to check only the reverse path filters, which is cheap enough to do
    /// often.</param>
    /// <returns>A message for each such setting.</returns>
    public IReadOnlyList<string> Verify(bool isComplete = true)
    {
        var changed = new List<string>();
        foreach (var setting in _wanted.Values.Where(one => isComplete || RequiredSysctls.DisablesFilter(one)))
        {
            var value = !RequiredSysctls.DisablesFilter(setting) ? setting.Value
                : RequiredSysctls.ValueOf(setting, NumberOf(RequiredSysctls.GlobalFilter));

            // Ending the loose mode that was set here corrects no other program's change.
            if (value == setting.Value && _loosened.Remove(setting.Path))
            {
                _ = TryWrite(setting.Path, value);
            }
            else if (value != setting.Value)
            {
                _loosened.Add(setting.Path);
            }

            // A write that keeps failing is logged only by the complete checks.
            if (Read(setting.Path) is { } now && now != value && (TryWrite(setting.Path, value) || isComplete))
            {
                changed.Add(value == setting.Value
                    ? $"Sysctl {setting.Path} was changed to {now} by another program or user. Setting it back to {value} for the virtual routers (VRRP), because {setting.Why}."
                    : $"Sysctl {RequiredSysctls.GlobalFilter} was changed to 1 by another program or user. Setting {setting.Path} to {value} (loose mode), because strict {setting.Why}.");
            }
        }

        return changed;
    }

    /// <summary>Restores the original values, except those that another VRRP process still needs.</summary>
    public void Restore()
    {
        // Sorting by path normally restores conf/all/rp_filter before the per-interface values. Filtering thus stays in
        // effect while those values are lowered again.
        var others = Others();
        foreach (var (path, value) in _before.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (!others.ContainsKey(path))
            {
                _ = TryWrite(path, value);
            }
        }

        _before.Clear();
        _wanted.Clear();
        if (stateFile is not null)
        {
            File.Delete(stateFile);
        }
    }

    /// <summary>Returns true if IP forwarding is enabled for the address family.</summary>
    public bool IsForwarding(bool isIpv6) =>
        NumberOf(isIpv6 ? "net/ipv6/conf/all/forwarding" : "net/ipv4/ip_forward") == 1;

    // Returns the original values saved by the other VRRP processes on this host, whose files are in the same
    // directory.
    private Dictionary<string, string> Others()
    {
        var others = new Dictionary<string, string>(StringComparer.Ordinal);
        if (stateFile is null || Path.GetDirectoryName(Path.GetFullPath(stateFile)) is not { } directory
            || !Directory.Exists(directory))
        {
            return others;
        }

        foreach (var file in Directory.EnumerateFiles(directory, "*.before").Where(file =>
            file != Path.GetFullPath(stateFile) && File.Exists(file[..^".before".Length])))
        {
            try
            {
                foreach (var line in File.ReadLines(file))
                {
                    if (line.Split('=', 2) is [var path, var value])
                    {
                        others.TryAdd(path, value);
                    }
                }
            }
            catch (IOException)
            {
                // That process has just exited and deleted its file.
            }
        }

        return others;
    }

    private int NumberOf(string path) =>
        int.TryParse(Read(path), NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private string? Read(string path)
    {
        try
        {
            return File.ReadAllText(Path.Combine(root, path)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private bool TryWrite(string path, string value)
    {
        try
        {
            File.WriteAllText(Path.Combine(root, path), value);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void SaveOriginals()
    {
        if (stateFile is null)
        {
            return;
        }

        var text = new StringBuilder();
        foreach (var (path, value) in _before.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            text.Append(path).Append('=').Append(value).Append('\n');
        }

        File.WriteAllText(stateFile, text.ToString());
    }
}
