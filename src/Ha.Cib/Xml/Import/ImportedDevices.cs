using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Maps cluster-glue STONITH plugins ("external/..."), which HaCluster cannot run, to equivalent fence agents.
/// Based on the agents' metadata.</summary>
internal static class ImportedDevices
{
    private const string Glue = "external/";

    private static readonly Dictionary<string, string> s_instead = new(StringComparer.Ordinal)
    {
        ["drac5"] = "fence_drac5",
        ["ec2"] = "fence_aws",
        ["hmchttp"] = "fence_hmchttp",
        ["ipmi"] = "fence_ipmilan",
        ["kdumpcheck"] = "fence_kdump",
        ["libvirt"] = "fence_virsh",
        ["rackpdu"] = "fence_apc_snmp",
        ["riloe"] = "fence_ilo",
        ["sbd"] = "fence_sbd",
        ["vcenter"] = "fence_vmware_soap",
        ["xen0"] = "fence_virsh",
    };

    /// <summary>Converts external/sbd to fence_sbd. Other plugins are left unchanged, because the parameters differ,
    /// and a note tells the user what to do.</summary>
    public static Primitive Convert(Primitive device, ImportNotes notes)
    {
        if (device.Agent?.Type is not { } type || !type.StartsWith(Glue, StringComparison.Ordinal))
        {
            return device;
        }

        if (!s_instead.TryGetValue(type[Glue.Length..], out var agent))
        {
            notes.Add("HA4126", device.Origin, $"'{device.Id}': {type} cannot run here; write another fencing device");
            return device;
        }

        if (agent != "fence_sbd")
        {
            notes.Add(
                "HA4126", device.Origin,
                $"'{device.Id}': {type} cannot run here; write agent = {agent}, with that agent's parameters");
            return device;
        }

        var parameters = device.Parameters.Select(set => set with
        {
            Values = set.Values
                .Select(pair => pair.Name == "sbd_device" ? pair with { Name = "devices" } : pair).ToValueList(),
        }).ToValueList();
        notes.AddIf(
            parameters.EffectiveValue("devices") is null, "HA4126", device.Origin,
            $"'{device.Id}' is {agent} now, which must be told its disks: params {{ devices = ... }}, as SBD_DEVICE has them "
                + "in /etc/default/sbd or /etc/sysconfig/sbd");
        return device with { Agent = new AgentName(device.Agent!.Class, null, agent), Parameters = parameters };
    }
}
