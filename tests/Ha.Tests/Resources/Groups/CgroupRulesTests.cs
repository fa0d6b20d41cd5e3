using Ha.Resources.Linux.Cgroups;

namespace Ha.Tests.Resources.Groups;

/// <summary>What follows from the processes of a resource.</summary>
public sealed class CgroupRulesTests
{
    [Theory]                                                        // number<parent@start ...
    [InlineData("10<1@5 11<10@6 12<10@7", "10")]                    // a server and its workers
    [InlineData("12<1@7 10<1@5", "10 12")]                          // a script that started two, the older one first
    [InlineData("10<1@5 11<10@6 12<11@7 13<99@8", "10 13")]         // one whose parent is in another group
    [InlineData("", "")]
    public void A_service_lives_in_those_whose_parent_is_not_of_it(string processes, string expected) =>
        Assert.Equal(
            expected, string.Join(' ', CgroupRules.MainProcessesOf(Parse(processes)).Select(process => process.Id)));

    [Theory]
    [InlineData("web", "ha-web.scope")]
    [InlineData("web:0", "ha-web:0.scope")]
    [InlineData("my db", @"ha-my\x20db.scope")]
    [InlineData("../x", @"ha-..\x2fx.scope")]
    [InlineData("é", @"ha-\xc3\xa9.scope")]
    public void Every_resource_has_a_unit_that_systemd_takes(string resource, string unit) =>
        Assert.Equal(unit, CgroupRules.ScopeOf(resource));

    private static ProcessStat[] Parse(string processes) =>
    [
        .. processes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('<', '@'))
            .Select(parts => new ProcessStat(int.Parse(parts[0]), int.Parse(parts[1]), "x", long.Parse(parts[2]), 1)),
    ];
}
