using System.Net;
using Ha.Daemon.HostChecks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Tests.Resources;

namespace Ha.Tests.Node;

/// <summary>What <c>ha check</c> finds in a host's DRBD, mount, LVM and corosync settings.</summary>
public sealed class HostInspectionTests
{
    private const string Drbd = """resources.r { agent = "ocf:linbit:drbd", params.drbd_resource = r0 }""";
    private const string Files = """resources.r { agent = "ocf:heartbeat:Filesystem", params { device = /dev/vg/data, directory = /srv/data } }""";
    private const string Volume = """resources.r { agent = "ocf:heartbeat:LVM-activate", params.vgname = vg }""";
    private const string Policy = "disk { fencing resource-and-stonith; }";
    private const string Fence = """fence-peer "PATH=/run/ha/tools:$PATH /usr/lib/drbd/crm-fence-peer.9.sh";""";
    private const string Unfence = """unfence-peer "PATH=/run/ha/tools:$PATH /usr/lib/drbd/crm-unfence-peer.9.sh";""";
    private const string Handlers = $"handlers {{ {Fence} {Unfence} }}";
    private const string Lvs = "lvs --readonly --foreign --noheadings --separator : -o lv_name";

    private readonly FakeHost _host = new();

    [Theory]
    [InlineData("", $"resource r0 {{ {Policy} {Handlers} }}", null)]
    [InlineData($"net {{ fencing resource-only; }} {Handlers}", "resource \"r0\" { device minor 0; }", null)]
    [InlineData("", "resource r0 { options { quorum majority; } }", null)]
    [InlineData("", $"resource r1 {{ {Policy} {Handlers} }}", "do not define the DRBD resource r0")]
    [InlineData("", $"resource r0 {{ # {Policy}\n {Handlers} }}", "has no fencing policy")]
    [InlineData($"{Policy} {Handlers}", "resource r0 { disk { fencing dont-care; } }", "has no fencing policy")]
    [InlineData(Policy, $"resource r0 {{ handlers {{ {Unfence} }} }}", "no fence-peer handler")]
    [InlineData(Policy, $"resource r0 {{ handlers {{ {Fence} }} }}", "no unfence-peer handler")]
    [InlineData(Policy, $"resource r0 {{ handlers {{ fence-peer /usr/lib/drbd/crm-fence-peer.9.sh; {Unfence} }} }}", "not in its PATH")]
    [InlineData(Policy, $"resource r0 {{ handlers {{ fence-peer crm-unfence-peer.9.sh; {Unfence} }} }}", "the opposite handler")]
    [InlineData($"{Policy} {Handlers}", "resource r0 { net { protocol A; } }", "uses protocol A")]
    [InlineData("", "} ; { \"", "do not define the DRBD resource r0")]
    [InlineData("", "include \"r0.res\";", "do not define the DRBD resource r0")]
    public async Task DRBD_needs_a_fencing_policy_and_handlers(string common, string resource, string? expected)
    {
        _host.Files["/etc/drbd.conf"] = "include \"drbd.d/global_common.conf\";\ninclude \"drbd.d/*.res\";\n";
        _host.Files["/etc/drbd.d/global_common.conf"] = $"global {{ usage-count no; }}\ncommon {{ {common} }}\n";
        _host.Files["/etc/drbd.d/r0.res"] = resource;
        await AssertFinds(expected, Drbd);
    }

    [Theory]
    [InlineData("device /dev/drbd3;", "/dev/drbd3")]
    [InlineData("volume 0 { device minor 4; }", "/dev/drbd4")]
    [InlineData("on a { device /dev/drbd1 minor 1; } on b { device minor 1; }", "/dev/drbd1")]
    [InlineData("on a { device minor 1; } on b { device minor 2; }", null)]
    [InlineData("", null)]
    public void A_DRBD_device_is_known_only_if_there_is_one(string body, string? expected)
    {
        _host.Files["/etc/drbd.conf"] = $"resource r0 {{ {body} }} resource r1 {{ device minor 9; }}";
        Assert.Equal(expected, DrbdConfiguration.Read(_host, "/etc/drbd.conf").Device("r0"));
    }

    [Theory]
    [InlineData("/dev/sda1 / ext4 defaults 0 1\n#/dev/vg/data /srv/data ext4 defaults", null)]
    [InlineData("/dev/vg/data /srv/data ext4 noauto 0 0", null)]
    [InlineData("\n/dev/sdc /srv/data/ ext4 defaults 0 0", "line 2 of /etc/fstab")]
    [InlineData("UUID=12ab /mnt ext4 nofail", "mounts UUID=12ab on /mnt")]
    [InlineData("/dev/vg/data /srv/data ext4 noauto,x-systemd.automount", "line 1 of /etc/fstab")]
    public async Task A_file_system_must_not_be_mounted_by_fstab(string fstab, string? expected)
    {
        _host.Files["/etc/fstab"] = fstab;
        _host.Links["/dev/vg/data"] = _host.Links["/dev/disk/by-uuid/12ab"] = "/dev/dm-1";
        await AssertFinds(expected, Files);
        await AssertFinds(null, $"{Files}\nclones.c.of = r");
    }

    [Theory]
    [InlineData("disk /dev/vg/data;", "", "is the backing disk")]
    [InlineData("on n1 { disk /dev/sdb; }", "/dev/sdb /mnt ext4 defaults", "line 1 of /etc/fstab")]
    [InlineData("on n2 { disk /dev/sdb; }", "/dev/sdb /mnt ext4 defaults", null)]
    public Task The_backing_disk_of_DRBD_must_not_be_mounted(string disk, string fstab, string? expected)
    {
        _host.Files["/etc/drbd.conf"] = $"resource r0 {{ {Policy} {Handlers} {disk} }}";
        _host.Files["/etc/fstab"] = fstab;
        return AssertFinds(expected, $"{Drbd}\n{Files.Replace("resources.r", "resources.f", StringComparison.Ordinal)}");
    }

    [Fact]
    public Task A_handler_script_must_exist()
    {
        _host.Files["/etc/drbd.conf"] = $"resource r0 {{ {Policy} {Handlers} }}";
        _host.Files["/usr/lib/drbd/crm-unfence-peer.9.sh"] = "";
        return AssertFinds("crm-fence-peer.9.sh, which does not exist", Drbd);
    }

    [Theory]
    [InlineData("100", true)]
    [InlineData("INFINITY", false)]
    [InlineData("-100", false)]
    public void Shutdown_lock_gets_a_warning_if_it_keeps_a_resource_from_the_primary(string score, bool expected)
    {
        var read = ClusterFileReader.ReadText($$"""
            cluster { name = x, properties.shutdown-lock = true }
            {{Drbd}}
            clones.c { of = r, meta.promotable = true }
            resources.ip.agent = "ocf:heartbeat:Dummy"
            constraints.colocation.near { rsc = ip, with-rsc = c, with-rsc-role = Promoted, score = {{score}} }
            """);
        Assert.Equal(expected, read.Diagnostics.Any(one => one.Code == "HA2212"));
    }

    [Fact]
    public async Task An_inactive_volume_is_found_in_fstab_by_its_mapper_name()
    {
        _host.Files["/etc/fstab"] = "/dev/mapper/my--vg-data /mnt/old ext4 defaults";
        await AssertFinds("line 1 of /etc/fstab", $"{Files}\nresources.r.params.device = /dev/my-vg/data");
    }

    [Theory]
    [InlineData("ext4", true)]
    [InlineData("nfs", false)]
    public void A_local_file_system_must_not_be_cloned(string type, bool isFound)
    {
        var file = ClusterFileReader.ReadText(
            $"cluster.name = x\nnodes.n1.id = 1\n{Files}\nresources.r.params.fstype = {type}\nclones.c.of = r");
        Assert.Equal(isFound, file.Diagnostics.Any(one => one.Code == "HA2265"));
    }

    [Theory]
    [InlineData("srv-data.mount", Files)]
    [InlineData("srv-data.automount", Files)]
    [InlineData("nfs-server.service", "resources.r.agent = \"ocf:heartbeat:nfsserver\"")]
    public async Task An_enabled_unit_is_reported(string unit, string resource)
    {
        _host.Files["/etc/systemd/system/srv-data.mount"] = "[Mount]\nWhat=/dev/vg/data\nWhere=/srv/data\n";
        await AssertFinds(null, resource);
        _host.Links[$"/etc/systemd/system/multi-user.target.wants/{unit}"] = unit;
        await AssertFinds($"systemd starts {unit} at boot", resource);
    }

    [Theory]
    [InlineData($"{Lvs},vg_autoactivation,lv_autoactivation vg", "  data:enabled:enabled\n", null, true)]
    [InlineData($"{Lvs},vg_autoactivation,lv_autoactivation vg", "  data::enabled\n", null, false)]
    [InlineData($"{Lvs} vg", "  data\n", null, true)]
    [InlineData($"{Lvs} vg", "  data\n", "auto_activation_volume_list=[\"vg0\"]", false)]
    [InlineData($"{Lvs} vg", "  data\n", "auto_activation_volume_list=[\"vg0\",\"vg/data\"]", true)]
    [InlineData("", "", null, false)]
    public async Task A_volume_group_must_not_be_autoactivated(
        string command, string output, string? list, bool isFound)
    {
        _host.Outputs[command] = output;
        if (list is not null)
        {
            _host.Outputs["lvmconfig activation/auto_activation_volume_list"] = list;
        }

        await AssertFinds(isFound ? "LVM activates vg/data at boot" : null, Volume);
    }

    [Theory]
    [InlineData("quorum {\n  provider: corosync_votequorum\n  device {\n    model: net\n  }\n}\n", 1)]
    [InlineData("quorum {\n  provider: corosync_votequorum\n  # device {\n}\n", 0)]
    public void A_quorum_device_is_reported_with_its_alternative(string text, int count)
    {
        _host.Files["corosync.conf"] = text;
        var found = HostInspection.OfCorosync("corosync.conf", _host);
        Assert.Equal(count, found.Count);
        Assert.All(found, one => Assert.Contains("witness = true", one.Fix, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("node {\n name: D1\n}", "set 'name = D1' in /etc/ha/node.conf")]
    [InlineData("node { name: d1.example.org }", "set 'name = d1.example.org' in /etc/ha/node.conf")]
    [InlineData("name: D1\nname: d1", "")]
    [InlineData("cluster_name: D1\n# name: D1\nname: d2", "")]
    public void Another_spelling_of_the_node_name_in_corosync_is_reported(string text, string fix)
    {
        _host.Files["corosync.conf"] = text;
        Assert.Equal(fix, string.Concat(HostInspection.OfNodeName("corosync.conf", "d1", _host).Select(one => one.Fix)));
    }

    [Theory]
    [InlineData("192.0.2.7", null)]
    [InlineData("192.0.2.255", "broadcast address of 192.0.2.0/24")]
    [InlineData("198.51.100.7", "no interface is in the subnet")]
    [InlineData("127.0.0.1", "no interface is in the subnet")]
    public void A_virtual_IP_needs_a_place_in_a_subnet(string address, string? expected)
    {
        var found = AddressInspection.OfSubnet(
            AddressText.Parse(address)!, [IPNetwork.Parse("192.0.2.0/24"), IPNetwork.Parse("127.0.0.0/8")]).ToList();
        Assert.Equal(expected is null ? 0 : 1, found.Count);
        Assert.All(found, one => Assert.Contains(expected!, one.Text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("lo", null)]
    [InlineData("eht0", "there is no network interface 'eht0'")]
    public Task A_virtual_IP_needs_its_interface(string nic, string? expected) =>
        AssertFinds(expected, $$"""resources.r { agent = "ha:vip", params { ip = "192.0.2.7/24", nic = {{nic}} } }""");

    private async Task AssertFinds(string? expected, string resources)
    {
        var configuration = ClusterFileReader.ReadText($"cluster.name = x\nnodes.n1.id = 1\n{resources}").Configuration!;
        var found = await HostInspection.OfResources(
            configuration, configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles), "n1", _host, default);
        Assert.Equal(expected is null ? 0 : 1, found.Count);
        Assert.All(found, one => Assert.Contains(expected!, one.Message, StringComparison.Ordinal));
    }
}
