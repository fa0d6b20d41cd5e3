using System.Text;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>What a rule says of hours and days comes about by itself, at the minute.</summary>
public sealed class DateSpecRecheckTests
{
    // A quarter past two, and some seconds.
    private const long Now = 1_772_287_512;

    [Theory]
    [InlineData("constraints { location { l { rsc = a, rule { score = 1000, expressions = [ { date-spec { hours = \"9-16\" } } ] } } } }")]
    [InlineData("rsc-defaults-sets { day { rule { expressions = [ { date-spec { weekdays = \"1-5\" } } ] }, values { resource-stickiness = 5 } } }")]
    public void The_next_full_minute_is_looked_at(string text) =>
        Assert.Equal((Now / 60 + 1) * 60, PolicyEngine.Plan(Read(text), Now, withReasons: false).Graph.RecheckAt);

    [Theory]
    [InlineData("")]
    [InlineData("constraints { location { l { rsc = a, node = n1, score = 5 } } }")]
    public void Without_such_rules_nothing_is_planned_by_the_clock(string text) =>
        Assert.Null(PolicyEngine.Plan(Read(text), Now, withReasons: false).Graph.RecheckAt);

    [Theory]
    [InlineData("date-spec { hours = \"9-16\" }")]
    [InlineData("start = \"2026-02-28 14:06:00Z\", end = \"2026-03-01\"")]
    public void A_corrected_clock_rechecks_at_the_calendar_time(string expression)
    {
        const long ahead = 31_536_007;
        var cib = Read($$"""constraints.location.l { rsc = a, rule { score = 5, expressions = [ { {{expression}} } ] } }""");
        cib = CibChanges.Apply(cib, ClockCorrection.Store(-ahead, "")).Cib;
        Assert.Equal(Now + ahead + 48, PolicyEngine.Plan(cib, Now + ahead, withReasons: false).Graph.RecheckAt);
    }

    private static Cib Read(string text)
    {
        var file = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes($$"""
            cluster { name = t, properties { fencing-enabled = false } }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            resources { a { agent = "ocf:lab:a" } }
            {{text}}
            """))]);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        return CibChanges.Apply(Cib.Empty, new CibChange.SetConfiguration(file.Configuration, "", null, "")).Cib;
    }
}
