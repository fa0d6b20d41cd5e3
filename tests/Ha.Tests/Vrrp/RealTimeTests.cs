using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Keepalived;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp;

public sealed class RealTimeTests
{
    [Fact]
    public void The_code_of_a_failover_is_compiled_in_advance_in_both_assemblies()
    {
        var types = RealTime.PreparedTypes.ToHashSet();
        Assert.Superset(
            new HashSet<Type>
            {
                typeof(RouterLoop), typeof(VirtualRouterMachine), typeof(NetlinkSocket), typeof(AnnouncementCodec),
                typeof(Libc),
            },
            types);
        Assert.DoesNotContain(typeof(KeepalivedImport), types);
        RealTime.Prepare();
    }
}
