namespace Ha.Lab.Tests;

/// <summary>A host that is cut off from two others, for each policy: with real daemons, in one lab, one after the
/// other.
/// </summary>
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/lab")]
public sealed class MinorityTests(MinorityTests.Shared shared) : IClassFixture<MinorityTests.Shared>
{
    private const int NoQuorum = 106;

    private static readonly TimeSpan s_while = TimeSpan.FromSeconds(3);

    public static TheoryData<Engine, string, bool> Cases
    {
        get
        {
            var cases = new TheoryData<Engine, string, bool>();
            foreach (var engine in Enum.GetValues<Engine>())
            {
                cases.Add(engine, "stop", false);
                cases.Add(engine, "demote", false);     // what is not promotable stops
                cases.Add(engine, "suicide", false);
                cases.Add(engine, "freeze", true);
                cases.Add(engine, "ignore", true);      // nothing is started without an epoch, whatever the policy; what runs goes on
            }

            return cases;
        }
    }

    // Not enumerated at discovery, so that the rows run in this order and each engine needs one lab.
    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public void A_minority_does_what_the_policy_says_without_the_other_nodes(
        Engine engine, string policy, bool goesOn)
    {
        var lab = shared.LabOn(engine);
        lab.Mend();
        lab.Apply(1, text => text.Replace("no-quorum-policy = stop", $"no-quorum-policy = {policy}", StringComparison.Ordinal));
        lab.UntilReady();
        var place = lab.Where(1)[0];
        var host = int.Parse(place[1..], null);

        // Nobody fences in time, and nobody can be asked: the host is on its own.
        using var observer = lab.Watch();
        lab.PowerMode("fail");
        lab.Command("cut", $"{host}");
        lab.Until("the loss of quorum", () => lab.Status(host)?.GetProperty("quorate").GetBoolean() == false);
        if (goesOn)
        {
            lab.Holds(s_while, "it runs", () => lab.HaveAddress() is [var one] && one == place && lab.HasServer(host));
        }
        else
        {
            if (policy != "suicide")
            {
                // With power fencing, the node first waits 45 s for quorum to return.
                lab.Holds(TimeSpan.FromSeconds(30), "it still runs", () => lab.HasServer(host));
            }

            lab.Until("the stop", () => lab.HaveAddress().Length == 0 && !lab.HasServer(host));
            lab.Holds(s_while, "nothing runs", () => lab.HaveAddress().Length == 0);
        }

        // The others wait for the fencing, which goes on failing; then it works, and they take over.
        var other = (host % 3) + 1;
        lab.Until("the others to see it as unclean", () => StateOf(lab, other, place) == "unclean");
        Assert.DoesNotContain(Enumerable.Range(1, 3), number => number != host && lab.HasServer(number));
        var refused = lab.Ha(host, "apply", Path.Combine(Lab.Root, "deploy/lab/web.conf"), "--timeout", "3s");
        Assert.True(refused.Code == NoQuorum, $"{refused.Code}: {refused.Output}");
        lab.PowerMode("");
        lab.Until("the take-over", () => lab.HaveAddress() is [var one] && one != place);
        lab.Command("heal", $"{host}");
        lab.Until("the host's return", () => lab.IsSettled(other, 3));
        Assert.All(observer.Twice(), what => Assert.Equal(0, what.Value));
    }

    private static string? StateOf(Lab lab, int asked, string node) => lab.Status(asked)?.GetProperty("nodes")
        .EnumerateArray().First(item => item.GetProperty("name").GetString() == node).GetProperty("state").GetString();

    /// <summary>A lab for all of them; made by the first that can run.</summary>
    public sealed class Shared : IDisposable
    {
        private Lab? _lab;
        private Engine _engine;

        internal Lab LabOn(Engine engine)
        {
            if (_engine != engine)
            {
                _lab?.Dispose();
                (_lab, _engine) = (null, engine);
            }

            return _lab ??= Lab.Up(3, engine);
        }

        public void Dispose() => _lab?.Dispose();
    }
}
