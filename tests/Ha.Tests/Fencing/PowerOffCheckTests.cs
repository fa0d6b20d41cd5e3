using Ha.Actors.Fencing;
using Ha.InformationBase.ConfigFile;
using Ha.Resources.Fencing;

namespace Ha.Tests.Fencing;

/// <summary>A device that answers at its host's address must still be able to fence it.</summary>
public sealed class PowerOffCheckTests
{
    [Theory]
    [InlineData("fence_ipmilan", "10.1.0.11", false), InlineData("fence_ipmilan", "10.0.0.11", true)]
    [InlineData("fence_amt_ws", "n1.example", true)]
    public void A_device_may_share_the_address_of_its_host(string agent, string address, bool mayShare)
    {
        var read = ClusterFileReader.ReadText($"fencing.bmc {{ agent = {agent}, params.ip = \"{address}\" }}");
        var device = FencingDevices.All(read.Configuration!).Single();
        Assert.Equal(mayShare, PowerOffCheck.MayShareAddress(device, ["10.0.0.11"]));
    }
}
