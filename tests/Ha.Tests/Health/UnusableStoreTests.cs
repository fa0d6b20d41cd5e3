using Ha.Api.Gate;
using Ha.Daemon.HostChecks;
using Ha.Daemon.WitnessStore;
using Ha.Health.Sources;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Health;

/// <summary>What the status and <c>ha apply</c> make of a witness store that does not work.</summary>
public sealed class UnusableStoreTests
{
    private const string Working = "https://store.example.org/bucket";

    [Theory]
    [InlineData("https://store.example.org/bucke", "HA2243", true)]
    [InlineData("https://store.example.org/other", "HA2132", false)]
    [InlineData(Working, "HA2243", false)]
    public void It_does_not_replace_one_that_works(string url, string warning, bool isRefused)
    {
        var world = new HealthWorld(HealthWorld.Pair);
        world.Apply(new StoreInUse("id", Working).Store());
        world.Set(StoreWitness.Option, Working);
        var present = world.Cib;
        world.Set(StoreWitness.Option, url);
        var next = world.Cib.Configuration;
        var input = GateWorld.Input(
            present, new CibChange.SetConfiguration(next, "", null, ""), world.Now, null,
            ChangeInspection.IsNeeded(present.Configuration, next) ? [new("n1", warning, "", "", "", false)] : []);
        Assert.Equal(isRefused, ChangeGate.Judge(input).Exists(one => one.Refuses));
    }

    [Theory]
    [InlineData("fencing = null", true), InlineData("", false)]
    public void It_is_the_cause_of_a_failed_fencing_only_without_a_device(string more, bool isCause)
    {
        var world = new HealthWorld(HealthWorld.Pair + $$"""
            cluster.properties { witness-store = "https://store.example.org/bucket", fencing-watchdog-timeout = 20s }
            {{more}}
            """);
        Assert.Equal(isCause, StoreConditions.WhyNotFenced(world.Cib.Configuration, "n2") is not null);
    }
}
