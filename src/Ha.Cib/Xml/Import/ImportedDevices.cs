using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Converts fence devices. A device must never be able to fence more nodes after the import than before, or it
/// could reset the wrong host while the lost one counts as fenced.</summary>
internal static class ImportedDevices
{
    private const string Glue = "external/";
    private const string HostList = "pcmk_host_list";
    private const string HostMapName = "pcmk_host_map";

    // The fence agents that replace cluster-glue's STONITH plugins ("external/..."). Based on the agents' metadata.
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

    /// <summary>Copies a group's or clone's parameters and target-role into its devices, which become top-level
    /// resources. A device's own values take precedence. Other resources are returned unchanged.</summary>
    public static Resource Inherit(Resource child, Resource parent)
    {
        if (child is Group group)
        {
            return group with { Members = group.Members.Select(one => (Primitive)Inherit(one, parent)).ToValueList() };
        }

        return child is not Primitive { IsFencingDevice: true } ? child : child with
        {
            Parameters = WithMissing(child.Parameters, parent.Parameters, _ => true),
            Meta = WithMissing(child.Meta, parent.Meta, name => name is "target-role" or "provides"),
        };
    }

    /// <summary>Keeps only cluster nodes in a device's host list, with the letter case of their configured names.
    /// Returns null if the device could fence no node. An empty list would instead allow all nodes.</summary>
    public static Primitive? WithKnownHosts(Primitive device, ValueList<Node> nodes, ImportNotes notes)
    {
        string? NodeOf(string host) => NodeNameMatch.Find(nodes.Select(node => node.Name), host);
        string[] HostsOf(string? list) => (list ?? "").Split([' ', ',', ';', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);
        NameValue WithNodeNames(NameValue pair)
        {
            var value = pair.Name == HostList ? string.Join(' ', HostsOf(pair.Value).Select(NodeOf).OfType<string>())
                : string.Join(';', HostMap.Read(pair.Value ?? "").Select(one => HostMap.Write(NodeOf(one.Key) ?? one.Key, one.Value)));
            var isSame = pair.Name == HostList ? HostsOf(pair.Value).All(host => NodeOf(host) == host)
                : HostMap.Read(pair.Value ?? "").All(one => (NodeOf(one.Key) ?? one.Key) == one.Key);
            return isSame ? pair : pair with { Value = value };
        }

        var list = device.Parameters.EffectiveValue(HostList);
        var map = device.Parameters.EffectiveValue(HostMapName);
        var hosts = HostsOf(list).Concat(HostMap.Read(map ?? "").Select(one => one.Key)).Distinct().ToList();
        if ((list is not null || hosts.Count > 0) && hosts.TrueForAll(host => NodeOf(host) is null))
        {
            notes.Add("HA4117", device.Origin,
                $"fence device '{device.Id}' is not imported, because none of its hosts is a cluster node: {string.Join(' ', hosts)}");
            return null;
        }

        var unknown = HostsOf(list).Where(host => NodeOf(host) is null).ToList();
        notes.AddIf(unknown.Count > 0, "HA4117", device.Origin,
            $"these targets of fence device '{device.Id}' are not cluster nodes and were removed from its list of targets: {string.Join(' ', unknown)}");
        return device with
        {
            Parameters = device.Parameters.Select(set => set with
            {
                Values = set.Values.Select(pair => pair.Name is HostList or HostMapName ? WithNodeNames(pair) : pair)
                    .Where(pair => pair is not { Name: HostList, Value: "" }).ToValueList(),
            }).ToValueList(),
        };
    }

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
            notes.Add("HA4126", device.Origin, $"'{device.Id}': the agent {type} is not supported, so this device cannot fence; in the imported file, replace it with a fence_* agent");
            return device;
        }

        if (agent != "fence_sbd")
        {
            notes.Add(
                "HA4126", device.Origin,
                $"'{device.Id}': the agent {type} is not supported, so this device cannot fence; in the imported file, use agent = {agent}, with that agent's parameters");
            return device;
        }

        var parameters = device.Parameters.Select(set => set with
        {
            Values = set.Values
                .Select(pair => pair.Name != "sbd_device" ? pair
                    : pair with { Name = "devices", Value = pair.Value?.Replace(';', ',') }).ToValueList(),
        }).ToValueList();
        notes.AddIf(
            parameters.EffectiveValue("devices") is null, "HA4126", device.Origin,
            $"'{device.Id}' was converted to {agent}, which needs a list of its disks; set params {{ devices = ... }} to the value of SBD_DEVICE "
                + "in /etc/default/sbd or /etc/sysconfig/sbd");
        return device with { Agent = new AgentName(device.Agent!.Class, null, agent), Parameters = parameters };
    }

    private static ValueList<AttributeSet> WithMissing(
        ValueList<AttributeSet> own, ValueList<AttributeSet> inherited, Func<string, bool> isWanted) => inherited
        .Select(set => set with
        {
            Values = set.Values.Where(pair => isWanted(pair.Name) && own.FindFirst(pair.Name) is null).ToValueList(),
        })
        .Where(set => !set.Values.IsEmpty).Concat(own).ToValueList();
}
