using Ha.Daemon.Hosting;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node;

/// <summary>The identity that is read from sysfs.</summary>
public sealed class ThisHostTests : IDisposable
{
    private readonly DirectoryInfo _sysfs = Directory.CreateTempSubdirectory("ha-sysfs-");

    public void Dispose() => _sysfs.Delete(recursive: true);

    [Theory]
    [InlineData("00000000-0000-0000-0000-000000000000")]
    [InlineData("ffffffff-ffff-ffff-ffff-ffffffffffff")]
    [InlineData("03000200-0400-0500-0006-000700080009")]
    [InlineData("Not Settable")]
    public void A_placeholder_is_no_uuid(string text) => Assert.Equal("", UuidOf(text));

    [Fact]
    public void The_byte_order_of_a_uuid_does_not_matter()
    {
        Assert.Equal(UuidOf("00112233-4455-6677-8899-aabbccddeeff"), UuidOf("33221100-5544-7766-8899-AABBCCDDEEFF"));
        Assert.NotEqual(UuidOf("00112233-4455-6677-8899-aabbccddeeff"), UuidOf("00112233-4455-6677-8899-aabbccddee00"));
    }

    [Fact]
    public void Permanent_addresses_count_and_in_a_container_the_assigned_ones()
    {
        Link("eth0", "52:54:00:00:00:01", "3");
        Link("random", "52:54:00:00:00:02", "1");
        Link("vrrp", "00:00:5e:00:01:33", "3");
        Link("br0", "52:54:00:00:00:03", "3", ("uevent", "DEVTYPE=bridge"));
        Link("ha0", "52:54:00:00:00:04", "3", ("flags", "0x83"));
        Assert.Equal(HostIdentity.Of("boot", "", ["52:54:00:00:00:01"]), Read());

        Link("eno1", "aa:00:00:00:00:01", "0", ("device/vendor", ""));
        Link("eno2", "52:54:00:00:00:05", "3", ("device/vendor", ""), ("bonding_slave/perm_hwaddr", "aa:00:00:00:00:02"));
        Assert.Equal(HostIdentity.Of("boot", "", ["aa:00:00:00:00:01", "aa:00:00:00:00:02"]), Read());
    }

    private HostIdentity Read() => ThisHost.Read("boot", _sysfs.FullName);

    private string UuidOf(string text)
    {
        Write("class/dmi/id/product_uuid", text);
        return Read().Uuid;
    }

    private void Link(string name, string address, string assigned, params (string File, string Text)[] more)
    {
        (string, string)[] files =
            [("type", "1"), ("flags", "0x1003"), ("address", address), ("addr_assign_type", assigned), .. more];
        foreach (var (file, text) in files)
        {
            Write($"class/net/{name}/{file}", text);
        }
    }

    private void Write(string name, string text)
    {
        var path = Path.Combine(_sysfs.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }
}
