using Ha.InformationBase.Model;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>What follows for a node's router from what the cluster knows: priority, grant, worth.</summary>
public sealed class RouterTargetTests
{
    [Theory] // class; what is so; priority, bound, renews, score
    [InlineData("free", "backup rank=1/3 quorum", "240 bound -- 100")]
    [InlineData("free", "backup rank=3/3 quorum", "220 bound -- 100")]
    [InlineData("free", "backup rank=0/3 quorum", "210 bound -- 100")]   // no candidate: behind all of them
    [InlineData("free", "active rank=1/3", "240 bound -- 100")]          // without quorum the LAN goes on
    [InlineData("free", "fault rank=1/3 quorum", "240 bound -- none")]   // unfit: somebody else
    [InlineData("free", "silent rank=1/3 quorum", "240 bound -- none")]
    [InlineData("free", "backup rank=1/3 quorum foreign", "240 bound -- none")] // a stranger is active: nobody of us
    [InlineData("free", "backup rank=1/3 quorum unheard", "240 bound -- none")]
    [InlineData("free", "active rank=1/3 quorum unheard", "240 bound -- 100")]
    [InlineData("free", "backup rank=1/3 quorum held", "240 bound -- 100100")]
    [InlineData("bound", "backup rank=1/3 quorum", "240 unbound -- none")]
    [InlineData("bound", "backup rank=1/3 quorum beside", "240 bound -- 100")]
    [InlineData("bound", "active rank=1/3 beside", "240 unbound -- 100")] // quorum lost: withdrawn
    [InlineData("fenced", "active rank=1/3 quorum grant", "240 bound renews 100")]
    [InlineData("fenced", "active rank=1/3 grant", "240 bound -- 100")]  // quorum lost: never renewed
    [InlineData("fenced", "backup rank=1/3 quorum", "240 bound -- 100")]
    public void The_classes_differ(string vipClass, string scene, string expected) =>
        Assert.Equal(expected, Show(RouterTarget.Of(SceneOf(vipClass, scene, [], []))));

    [Theory] // resources: weight, and whether it runs here
    [InlineData("x", true, "0 100")]
    [InlineData("x", false, "1 none")]
    [InlineData("x:-60", false, "0 40")]
    [InlineData("x:-160", false, "0 none")]
    public void Resources_of_the_cluster_are_tracked(string track, bool runs, string expected)
    {
        var parts = track.Split(':');
        var wish = RouterTarget.Of(SceneOf(
            "free", "backup rank=1/3 quorum", [new RouterTrack(parts[0], parts.Length > 1 ? int.Parse(parts[1]) : null)], [runs]));
        Assert.Equal(expected, $"{wish.Faults} {wish.Score?.ToString() ?? "none"}");
    }

    [Fact]
    public void What_the_LAN_takes_back_stays_each_time_for_longer()
    {
        var hold = default(RouterHold).OnDemoted(Seconds(10));
        Assert.False(
            hold.OnBecameActive(Seconds(11), RoleCause.Resign).IsHeld(Seconds(11))); // somebody resigned: no quarrel
        Assert.False(hold.OnBecameActive(Seconds(90), RoleCause.Silence).IsHeld(Seconds(90))); // long after
        hold = hold.OnBecameActive(Seconds(11), RoleCause.Silence);
        Assert.True(hold.IsHeld(Seconds(40)) && !hold.IsHeld(Seconds(42)));
        hold = hold.OnDemoted(Seconds(43)).OnBecameActive(Seconds(44), RoleCause.Silence);
        Assert.True(hold.IsHeld(Seconds(103)) && !hold.IsHeld(Seconds(105)));
        for (var times = 0; times < 20; times++)
        {
            hold = hold.OnDemoted(hold.Until).OnBecameActive(hold.Until + Seconds(1), RoleCause.Silence);
        }

        var from = hold.Until;
        Assert.True(
            hold.OnDemoted(from).OnBecameActive(from, RoleCause.Silence).Until - from <= TimeSpan.FromMinutes(10));
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static string Show(RouterTarget wish) =>
        $"{wish.Weight + RouterTarget.BasePriority} {(wish.IsBound ? "bound" : "unbound")} {(wish.RenewsGrant ? "renews" : "--")} "
        + $"{wish.Score?.ToString() ?? "none"}";

    private static RouterInputs SceneOf(
        string vipClass, string text, ValueList<RouterTrack> tracks, ValueList<bool> tracked)
    {
        var words = text.Split(' ');
        var rank = words.First(word => word.StartsWith("rank=", StringComparison.Ordinal))[5..].Split('/');
        return new RouterInputs
        {
            Router = new ClusterRouter
            {
                Router = new VrrpRouter { Id = "r" }, Class = vipClass, BoundTo = vipClass == "bound" ? "web" : "", Tracks = tracks,
            },
            HasQuorum = words.Contains("quorum"),
            Role = words[0] switch
            {
                "active" => VirtualRouterRole.Active,
                "backup" => VirtualRouterRole.Backup,
                "fault" => VirtualRouterRole.Fault,
                _ => null,
            },
            Rank = int.Parse(rank[0]),
            Candidates = int.Parse(rank[1]),
            IsBoundHere = words.Contains("beside"),
            IsForeignActive = words.Contains("foreign"),
            HasListened = !words.Contains("unheard"),
            HasGrant = words.Contains("grant"),
            IsHeldHere = words.Contains("held"),
            Tracked = tracked,
        };
    }
}
