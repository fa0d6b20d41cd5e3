using System.Net;
using Ha.Cli.Commands.Storage;
using Ha.Daemon.HostChecks;
using Ha.InformationBase.Model;
using Ha.Tests.Health;
using Ha.Tests.Resources;

namespace Ha.Tests.Node;

/// <summary><c>ha storage prepare</c> overwrites nothing, and takes back a preparation that fails.</summary>
public sealed class VolumeTests
{
    private static readonly Volume s_volume = new(
        0, "/srv/up", [("n1", IPAddress.Parse("10.0.0.1")), ("n2", IPAddress.Parse("fd00::2"))])
    {
        Bytes = 1 << 30,
        IsFirst = true,
    };

    private readonly List<string> _calls = [];

    [Theory]
    [InlineData(false, "disk { fencing resource-and-stonith; }")]
    [InlineData(true, "net { protocol C; fencing resource-and-stonith; }")]
    public void The_resource_passes_our_own_inspection(bool isDrbd9, string policy)
    {
        var host = new FakeHost();
        var text = host.Files[DrbdConfiguration.DefaultPath] = s_volume.ResourceText(isDrbd9, isManaged: true);
        Assert.Contains(policy, text, StringComparison.Ordinal);
        Assert.Contains("on n2 { address ipv6 [fd00::2]:7789; }", text, StringComparison.Ordinal);
        Assert.Empty(DrbdInspection.Of(ValueMap<string>.Empty.SetItem("drbd_resource", "r0"), [], "n1", host));
    }

    [Theory]
    [InlineData("/proc/sys/kernel/hostname", "other", "hostnamectl set-hostname n1")]
    [InlineData("/etc/drbd.d/r0.res", "", "already has the DRBD resource r0")]
    [InlineData("/var/lib/ha-storage/r0.img", "", "already has the DRBD resource r0")]
    [InlineData("/srv/up.before-drbd", "", "Rename it")]
    [InlineData("/proc/self/mounts", "/dev/sdb /srv/up/big ext4 rw 0 0", "mounted at /srv/up/big")]
    [InlineData("/proc/self/mounts", "/dev/sdb /srv/uploads ext4 rw 0 0", "^$")]
    public async Task What_exists_is_not_overwritten(string path, string content, string expected)
    {
        var host = new FakeHost();
        host.Files["/proc/sys/kernel/hostname"] = "n1\n";
        host.Files["/srv/up/old"] = "";
        host.Files[path] = content;
        var problem = await VolumeInspection.Problem(s_volume, "n1", host);
        Assert.Matches(expected, problem ?? "");
    }

    [Theory]
    [InlineData(true, "/srv/up does not exist"), InlineData(false, "^$")]
    public async Task Only_the_first_host_needs_the_directory(bool isFirst, string expected)
    {
        var host = new FakeHost { Files = { ["/proc/sys/kernel/hostname"] = "n1\n" } };
        Assert.Matches(expected, await VolumeInspection.Problem(s_volume with { IsFirst = isFirst }, "n1", host) ?? "");
    }

    [Theory]
    [InlineData("n2", true, "n2 has already prepared r0"), InlineData("n2", false, "^$"), InlineData("n1", true, "^$")]
    public void Only_one_host_can_be_the_first(string earlier, bool isFirst, string expected)
    {
        var world = new HealthWorld();
        world.Apply(new CibChange.SetAttribute(earlier, s_volume.FirstAttribute, "1", false, ""));
        var problem = VolumeInspection.OfCluster(s_volume with { IsFirst = isFirst }, "n1", world.Cib, new FakeHost());
        Assert.Matches(expected, problem ?? "");
    }

    [Theory]
    [InlineData("r0", "may have used it since"), InlineData("r1", "^$")]
    public void An_unfinished_volume_is_kept_if_the_cluster_has_it(string configured, string expected)
    {
        var world = new HealthWorld($"resources.disk {{ agent = \"ocf:linbit:drbd\", params.drbd_resource = {configured} }}");
        var host = new FakeHost { Files = { [s_volume.UnfinishedMark] = "" } };
        Assert.Matches(expected, VolumeInspection.OfCluster(s_volume, "n1", world.Cib, host) ?? "");
    }

    [Fact]
    public async Task An_unfinished_volume_is_removed_although_steps_do_not_apply()
    {
        await Preparation(s_volume with { Disk = "/dev/sdb" }, failing: "umount").DiscardUnfinished();
        Assert.Contains("drbdadm down r0", _calls);
        Assert.EndsWith(s_volume.UnfinishedMark, _calls[^1], StringComparison.Ordinal);
        Assert.DoesNotMatch("/dev/sdb|/srv/up", string.Join('\n', _calls));
    }

    [Fact]
    public async Task The_directory_is_renamed_after_its_copy_is_on_the_disk()
    {
        await Preparation(s_volume, failing: "").Run(hasDirectory: true, default);
        Assert.Equal(
            ["cp -a -T /srv/up /run/ha-storage-r0", "umount /run/ha-storage-r0", "drbdadm down r0", "mv -T /srv/up /srv/up.before-drbd"],
            _calls.Where(call => call.Split(' ') is ["cp" or "umount" or "mv", ..] or [_, "down", _]));
    }

    [Fact]
    public async Task The_second_host_creates_no_file_system()
    {
        await Preparation(s_volume with { IsFirst = false }, failing: "").Run(hasDirectory: true, default);
        Assert.Equal(["drbdadm create-md --force r0", "drbdadm dump r0"], _calls.Where(call => call.Split(' ')[0] is "drbdadm" or "mkfs.ext4"));
    }

    [Theory]
    [InlineData("fallocate"), InlineData("mkfs.ext4"), InlineData("cp"), InlineData("umount")]
    public async Task A_failure_leaves_the_directory_and_removes_the_new_file(string failing)
    {
        await Assert.ThrowsAsync<IOException>(() => Preparation(s_volume, failing).Run(hasDirectory: true, default));
        Assert.DoesNotContain(_calls, call => call.StartsWith("mv", StringComparison.Ordinal));
        Assert.Equal(["rm -f /var/lib/ha-storage/r0.img", "rm -f /var/lib/ha-storage/r0.unfinished"], _calls[^2..]);
    }

    private VolumePreparation Preparation(Volume volume, string failing) => new(
        volume,
        words =>
        {
            _calls.Add(string.Join(' ', words));
            return words[0] == failing ? Task.FromException<string>(new IOException("failed")) : Task.FromResult("8.4.11");
        },
        (_, _) => { }, _ => { });
}
