using System.Net;
using Ha.Resources.Network;

namespace Ha.Tests.Fencing;

/// <summary>Only an expired probe shows a router beyond the gateway. A cut-off gateway answers "unreachable".</summary>
public sealed class NextHopTests
{
    [Theory]
    [InlineData("10.0.0.1", 11, true), InlineData("10.0.0.1", 3, false)]
    [InlineData("fd00::1", 3, true), InlineData("fd00::1", 1, false)]
    public void Only_time_exceeded_counts(string own, byte type, bool counts)
    {
        var outside = NextHop.OutsideOf(IPAddress.Parse(own)).Address;
        var isV4 = own.Contains('.', StringComparison.Ordinal);
        byte[] header = isV4 ? [0x45, .. new byte[19]] : [];
        byte[] packet = [.. header, type, .. new byte[7 + (isV4 ? 16 : 24)], .. outside.GetAddressBytes()];
        Assert.Equal(counts, NextHop.IsExpired(packet, outside));
        Assert.False(NextHop.IsExpired(packet, IPAddress.Parse(own)));
        Assert.All(Enumerable.Range(0, packet.Length),
            end => Assert.False(NextHop.IsExpired(packet.AsSpan(0, end), outside)));
    }
}
