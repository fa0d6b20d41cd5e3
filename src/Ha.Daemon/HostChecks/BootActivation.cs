using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>Finds storage that the host activates at boot although the cluster manages it. A node that reboots would
/// then use the storage while another node does.</summary>
internal static class BootActivation
{
    private const string Code = "HA2195";
    private const string Units = "/etc/systemd/system";

    /// <summary>Returns the fstab entries and enabled mount units for a <c>Filesystem</c> resource.</summary>
    public static IEnumerable<HostFinding> OfFileSystem(ValueMap<string> parameters, IHostReader host)
    {
        var device = DeviceOf(parameters.GetValueOrDefault("device") ?? "", host);
        var directory = (parameters.GetValueOrDefault("directory") ?? "").TrimEnd('/');
        bool IsSame(string what, string where) => (directory.Length > 0 && where.TrimEnd('/') == directory)
            || (device.StartsWith("/dev/", StringComparison.Ordinal) && DeviceOf(what, host) == device);

        foreach (var (index, line) in host.Read("/etc/fstab").Split('\n').Index())
        {
            if (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
                    is [not ['#', ..] and var what, var where, .. var rest]
                && IsSame(what, where.Replace("\\040", " ", StringComparison.Ordinal))
                && (rest.ElementAtOrDefault(1) ?? "").Split(',') is var options
                && (!options.Contains("noauto") || options.Contains("x-systemd.automount")))
            {
                yield return new HostFinding(
                    Code, $"line {index + 1} of /etc/fstab mounts {what} on {where} outside the cluster's control, so two nodes could mount it at once", "remove that line from /etc/fstab on every node");
            }
        }

        foreach (var unit in EnabledUnits(host).Where(name => Path.GetExtension(name) is ".mount" or ".automount"))
        {
            var lines = host.Read($"{Units}/{Path.ChangeExtension(unit, "mount")}").Split('\n', StringSplitOptions.TrimEntries);
            string Value(string key) => lines.LastOrDefault(one => one.StartsWith(key, StringComparison.Ordinal))?[key.Length..] ?? "";
            if (IsSame(Value("What="), Value("Where=")))
            {
                yield return Enabled(unit);
            }
        }
    }

    /// <summary>Returns a finding for each of the units that is enabled.</summary>
    public static IEnumerable<HostFinding> OfUnits(IHostReader host, params string[] units) =>
        EnabledUnits(host).Intersect(units).Select(Enabled);

    /// <summary>Returns a finding if LVM activates the volume group, or the one logical volume, by itself. A group
    /// that this host cannot read, as on a DRBD secondary, is not checked. Source: lvmautoactivation(7).</summary>
    public static async Task<IEnumerable<HostFinding>> OfVolumeGroup(
        string? group, string? volume, IHostReader host, CancellationToken cancel)
    {
        if (group is null or "" or ['-', ..])
        {
            return [];
        }

        // LVM before 2.03.12 lacks the autoactivation fields, and activates whatever its lists allow.
        string[] options = ["--readonly", "--foreign", "--noheadings", "--separator", ":", "-o"];
        var report = await host.Query("lvs", [.. options, "lv_name,vg_autoactivation,lv_autoactivation", group], cancel)
            ?? await host.Query("lvs", [.. options, "lv_name", group], cancel) ?? "";
        var volumes = report.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => line.Split(':')).Where(fields => fields.Skip(1).All(field => field == "enabled"))
            .Select(fields => fields[0]).Where(name => volume is null or "" || name == volume).ToList();
        foreach (var list in (string[])["auto_activation_volume_list", "volume_list"])
        {
            if (volumes.Count > 0 && await host.Query("lvmconfig", [$"activation/{list}"], cancel) is { } allowed)
            {
                volumes.RemoveAll(name => !allowed.Contains($"\"{group}\"", StringComparison.Ordinal)
                    && !allowed.Contains($"\"{group}/{name}\"", StringComparison.Ordinal));
            }
        }

        return volumes.Count == 0 ? [] :
        [
            new HostFinding(
                Code, $"LVM activates {group}/{volumes[0]} at boot, outside the cluster's control, so it could be active on two nodes at once",
                $"run 'vgchange --setautoactivation n {group}', or leave the volume group out of auto_activation_volume_list in lvm.conf on every node"),
        ];
    }

    private static HostFinding Enabled(string unit) => new(
        Code, $"systemd starts {unit} at boot, outside the cluster's control", $"run 'systemctl disable {unit}' on every node");

    private static IEnumerable<string> EnabledUnits(IHostReader host) => host.List(Units)
        .Where(name => Path.GetExtension(name) is ".wants" or ".requires")
        .SelectMany(name => host.List($"{Units}/{name}")).Distinct();

    // The agent takes "-U uuid" and "-L label" besides the forms of fstab.
    private static string DeviceOf(string text, IHostReader host) => host.Resolve(
        text.Split(['=', ' '], 2, StringSplitOptions.TrimEntries) switch
        {
            ["UUID" or "-U" or "--uuid", var id] => $"/dev/disk/by-uuid/{id.Trim('"')}",
            ["LABEL" or "-L" or "--label", var label] => $"/dev/disk/by-label/{label.Trim('"')}",
            ["PARTUUID", var id] => $"/dev/disk/by-partuuid/{id.Trim('"')}",
            ["PARTLABEL", var label] => $"/dev/disk/by-partlabel/{label.Trim('"')}",

            // The links of an inactive volume do not exist, so both of its names must give the same path.
            _ when text.Split('/') is ["", "dev", not ("mapper" or "disk" or "md") and var group, var volume]
                && host.Resolve(text) == text =>
                $"/dev/mapper/{group.Replace("-", "--", StringComparison.Ordinal)}-{volume.Replace("-", "--", StringComparison.Ordinal)}",
            _ => text,
        });
}
