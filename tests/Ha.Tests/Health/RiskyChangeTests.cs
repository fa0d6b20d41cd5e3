using Ha.Api.Views;
using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

public sealed class RiskyChangeTests
{
    [Theory]
    [InlineData("ha:vip", "ip", "10.0.0.7", "10.0.0.7/24", true)]
    [InlineData("ha:vip", "ip", "2001:db8::7", "2001:DB8:0::7", true)]
    [InlineData("ha:vip", "ip", "10.0.0.7", "10.0.0.8/24", false)]
    [InlineData("ocf:heartbeat:Filesystem", "directory", "/srv/a", "/srv/a/", true)]
    public void A_new_resource_cannot_take_what_a_paused_one_holds_in_another_spelling(
        string agent, string name, string held, string wanted, bool isRefused)
    {
        string File(string id, string value) =>
            $"resources.{id} {{ agent = \"{agent}\", params.{name} = \"{value}\" }}";
        var world = new HealthWorld(File("old", held));
        world.Set("maintenance-mode", "true");
        var next = new HealthWorld(File("heir", wanted)).Cib.Configuration;
        var why = RiskyChanges.Why(world.Cib, new CibChange.SetConfiguration(next, "", null, ""), world.Now);
        Assert.Equal(isRefused, why?.StartsWith("heir would take over", StringComparison.Ordinal) ?? false);
    }
}
