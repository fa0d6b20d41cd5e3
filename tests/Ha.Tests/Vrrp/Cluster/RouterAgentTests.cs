using Ha.Vrrp.Cluster;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>The agent between the policy engine and a real-time process that stands beside it in memory.</summary>
public sealed class RouterAgentTests
{
    [Fact]
    public async Task Fenced_the_intent_is_the_grant_and_its_place_the_epoch()
    {
        using var world = new RouterAgentWorld("fenced");
        Assert.Equal(7, (await world.Run("monitor")).ExitCode);
        Assert.Equal(0, (await world.Run("start")).ExitCode);
        Assert.Equal("100", world.Attribute("master-r"));
        Assert.Equal(0, (await world.Run("promote", intendedAt: 42)).ExitCode);
        Assert.Equal((42UL, VirtualRouterRole.Active), (world.Process.Epoch, world.Process.Role));
        Assert.Equal(8, (await world.Run("monitor", recurring: true, expected: 8)).ExitCode);
        Assert.Empty(world.Taken); // the log knows of it already

        // A newer one follows; the old one is over.
        Assert.Equal(0, (await world.Run("demote")).ExitCode);
        Assert.False(world.Process.HoldsAddresses(world.Parameters));
        Assert.Equal(0, (await world.Run("promote", intendedAt: 43)).ExitCode);
        Assert.Equal(43UL, world.Process.Epoch);
    }

    [Theory]
    [InlineData(0, true, "the CIB lists no pending promote action for this node")]
    [InlineData(42, false, "requires fencing")]
    public async Task Fenced_without_a_grant_or_without_fencing_nobody_is_promoted(
        long intendedAt, bool isFencing, string reason)
    {
        using var world = new RouterAgentWorld("fenced") { IsFencingEnabled = isFencing };
        await world.Run("start");
        var result = await world.Run("promote", intendedAt);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.ExitReason, StringComparison.Ordinal);
        Assert.Equal(VirtualRouterRole.Backup, world.Process.Role);
    }

    [Fact]
    public async Task Fenced_a_demotion_is_done_when_the_addresses_are_gone_and_not_before()
    {
        using var world = new RouterAgentWorld("fenced");
        await world.Run("start");
        await world.Run("promote", 42);
        world.Process.KeepsAddresses = true;
        var demotion = world.Run("demote");
        await world.Until("the role to go", () => world.Process.Role == VirtualRouterRole.Backup);
        Assert.False(demotion.IsCompleted);
        world.Process.KeepsAddresses = false;
        Assert.Equal(0, (await demotion).ExitCode);
    }

    [Fact]
    public async Task Fenced_lost_quorum_is_told_at_once_and_the_grant_is_never_renewed()
    {
        using var world = new RouterAgentWorld("fenced");
        await world.Run("start");
        await world.Run("promote", 42);
        world.Lose();
        await world.Until(
            "the loss", () => world.Process.Orders.Any(order => order is { Kind: RouterOrderKind.Quorum, IsOn: false }));
        Assert.Equal(VirtualRouterRole.Backup, world.Process.Role);
        world.Win();
        await world.Until("quorum", () => world.Process.Orders.Last(one => one.Kind == RouterOrderKind.Quorum).IsOn);
        Assert.Equal(VirtualRouterRole.Backup, world.Process.Role);
        Assert.Equal(0, (await world.Run("monitor", recurring: true, expected: 8)).ExitCode); // a failure: it is granted anew
    }

    [Fact]
    public async Task Free_a_takeover_of_the_LAN_is_told_once_and_is_no_failure()
    {
        using var world = new RouterAgentWorld("free");
        await world.Run("start");
        world.Process.Become(VirtualRouterRole.Active, RoleCause.Silence);
        await world.Until("the cluster to know", () => world.Taken.Count == 1);
        Assert.Equal("the active VRRP router stopped advertising", world.Taken[0]);
        Assert.Equal(0, (await world.Run("monitor", recurring: true, expected: 0)).ExitCode);
        Assert.Equal(8, (await world.Run("monitor", recurring: true, expected: 8)).ExitCode);
        Assert.Equal(8, (await world.Run("monitor")).ExitCode);
        await world.Until("the role", () =>
            world.Attribute("virtual-router-r")?.StartsWith("active", StringComparison.Ordinal) ?? false);

        // Nobody could hear it: it is said until somebody has.
        world.Process.Become(VirtualRouterRole.Backup, RoleCause.Resign);
        await world.Until("the role", () => world.Attribute("virtual-router-r")!.StartsWith("backup", StringComparison.Ordinal));
        world.Refusal = "no epoch";
        world.IsPromoted = false;
        world.Process.Become(VirtualRouterRole.Active, RoleCause.Silence);
        await world.Until("a refusal", () => world.Refused > 0);
        world.Refusal = "";
        await world.Until("the cluster to know", () => world.Taken.Count == 2);
    }

    [Fact]
    public async Task Free_a_planned_move_is_a_resignation_and_priorities_are_the_policy_engines_order()
    {
        using var world = new RouterAgentWorld("free");
        world.SetOrder("n2", "n1", "n3");
        await world.Run("start");
        Assert.Contains(world.Process.Orders, order => order is { Kind: RouterOrderKind.Rank, Number: 2 });
        Assert.Contains(world.Process.Orders, order => order is { Kind: RouterOrderKind.Track, Weight: 130 });
        Assert.Equal(0, (await world.Run("promote", 5)).ExitCode);
        Assert.Equal(0, (await world.Run("demote")).ExitCode);
        Assert.Equal(RouterOrderKind.Yield, world.Process.Orders.Last().Kind);
        Assert.Empty(world.Taken);
        world.SetOrder("n1", "n2", "n3");
        await world.Until("the new order", () => world.Process.Orders.Any(order => order is
            { Kind: RouterOrderKind.Rank, Number: 1 }));
    }

    [Fact]
    public async Task After_a_restart_of_the_program_the_process_is_found_with_its_grant()
    {
        using var world = new RouterAgentWorld("fenced", "grant_length", "1s");
        await world.Run("start");
        await world.Run("promote", 42);
        world.RestartProgram();
        Assert.Equal(8, (await world.Run("monitor")).ExitCode);
        var before = world.Process.Orders.Count(order => order.Kind == RouterOrderKind.Grant);
        await world.Until("a renewal", () =>
            world.Process.Orders.Count(order => order is { Kind: RouterOrderKind.Grant, GrantNumber: 42 }) > before);
        Assert.Equal(0, (await world.Run("stop")).ExitCode);
        Assert.Equal(7, (await world.Run("monitor")).ExitCode);
        Assert.Null(world.Attribute("master-r"));
    }

    [Fact]
    public async Task A_lost_process_is_a_failure_and_nothing_is_promoted_there()
    {
        using var world = new RouterAgentWorld("free");
        await world.Run("start");
        world.Process.Die();
        Assert.Equal(7, (await world.Run("monitor", recurring: true)).ExitCode);
        await world.Until("its score to go", () => world.Attribute("master-r") is null);
        Assert.Equal(7, (await world.Run("promote", 5)).ExitCode);
    }

    [Fact]
    public async Task Bound_it_may_be_active_only_beside_its_resource()
    {
        using var world = new RouterAgentWorld("bound", "bound_to", "web");
        await world.Run("start");
        Assert.Null(world.Attribute("master-r"));
        Assert.Contains(world.Process.Orders, order => order is { Kind: RouterOrderKind.Bound, IsOn: false });
        world.SetActive("web", true);
        await world.Until("its score", () => world.Attribute("master-r") == "100");
        Assert.Contains(world.Process.Orders, order => order is { Kind: RouterOrderKind.Bound, IsOn: true });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tracked_resource_keeps_its_state_while_it_is_probed_again_or_not_configured(bool isRemoved)
    {
        using var world = new RouterAgentWorld("free", "track_resources", "web");
        world.SetActive("web", true);
        await world.Run("start");
        await world.Until("its score", () => world.Attribute("master-r") == "100");
        (world.IsProbing, world.IsRemoved) = (!isRemoved, isRemoved);
        world.SetActive("web", false);
        world.SetOrder("n3", "n2", "n1");
        await world.Until("the new rank", () => world.Process.Orders.Any(order => order is { Kind: RouterOrderKind.Rank, Number: 3 }));
        Assert.DoesNotContain(world.Process.Orders, order => order is { Kind: RouterOrderKind.Track, Number: > 0 });
        (world.IsProbing, world.IsRemoved) = (false, false);
        world.SetActive("web", false);
        await world.Until("no score", () => world.Attribute("master-r") is null);
    }

    [Fact]
    public async Task Wrong_parameters_are_an_error_everywhere()
    {
        using var world = new RouterAgentWorld("free", "vrid", "300");
        var result = await world.Run("start");
        Assert.Equal(6, result.ExitCode);
        Assert.Contains("vrid is '300', which is not valid; write a number from 1 to 255", result.ExitReason, StringComparison.Ordinal);
    }
}
