using System.Globalization;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy.Live;

namespace Ha.Tests.Policy;

/// <summary>When a rule of time next says something else, for one resource.</summary>
public sealed class RuleChangeTests
{
    [Theory]
    // constraints or defaults, the resource, now, and the turn
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { hours = \"9-16\" } } ] } } } }",
        "a", "2026-02-28T14:05:12", "2026-02-28T17:00:00 l False")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { hours = \"9-16\" } } ] } } } }",
        "a", "2026-02-28T17:00:00", "2026-03-01T09:00:00 l True")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { hours = \"9-16\" } } ] } } } }",
        "b", "2026-02-28T17:00:00", "")] // no rule of this one
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { minutes = \"30-59\" } } ] } } } }",
        "a", "2026-02-28T14:05:12", "2026-02-28T14:30:00 l True")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { weekdays = \"6-7\" } } ] } } } }",
        "a", "2026-02-25T14:05:12", "2026-02-28T00:00:00 l True")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { months = 2, monthdays = 29 } } ] } } } }",
        "a", "2026-02-25T14:05:12", "2028-02-29T00:00:00 l True")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { attribute = \"#uname\", operation = eq, value = n2 }, "
        + "{ date-spec { hours = \"20-\" } } ] } } } }", "a", "2026-02-25T14:05:12", "2026-02-25T20:00:00 l True")]
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { attribute = \"#uname\", operation = eq, value = n9 }, "
        + "{ date-spec { hours = \"20-\" } } ] } } } }", "a", "2026-02-25T14:05:12", "")] // holds nowhere, whatever the hour
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { start = \"2026-03-01\" } ] } } } }",
        "a", "2026-02-25T14:05:12", "2026-03-01T00:00:01 l True")] // after that second
    [InlineData("rsc-defaults-sets { day { rule { expressions = [ { date-spec { weekdays = \"1-5\" } } ] }, values { resource-stickiness = 5 } } }",
        "b", "2026-02-25T14:05:12", "2026-02-28T00:00:00 day False")]
    [InlineData("constraints { location { l { rsc = g, rule { score = 9, expressions = [ { date-spec { hours = 3 } } ] } } } }",
        "c", "2026-02-25T14:05:12", "2026-02-26T03:00:00 l True")] // of the group that it is in
    [InlineData("constraints { location { l { rsc = c, rule { score = 9, expressions = [ { date-spec { hours = 3 } } ] } } } }",
        "d", "2026-02-25T14:05:12", "")] // of its neighbour
    [InlineData("constraints { location { l { rsc = a, rule { score = 9, expressions = [ { date-spec { years = 2020 } } ] } } } }",
        "a", "2026-02-25T14:05:12", "")] // never again
    [InlineData("", "nobody", "2026-02-25T14:05:12", "")]
    public void The_next_turn_of_a_rule_is_known(string text, string resource, string now, string expected)
    {
        var file = ClusterFileReader.ReadText($$"""
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            resources { a { agent = "ocf:lab:a" }, b { agent = "ocf:lab:b" }, c { agent = "ocf:lab:c" }, d { agent = "ocf:lab:d" } }
            groups { g { members = [c, d] } }
            {{text}}
            """);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        var cib = CibChanges.Apply(Cib.Empty, new CibChange.SetConfiguration(file.Configuration, "", null, "")).Cib;
        var at = DateTimeOffset.Parse(now, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        var turn = NextRuleChange.Next(cib, resource, at.ToUnixTimeSeconds());
        Assert.Equal(expected, turn is null ? "" : string.Create(
            CultureInfo.InvariantCulture, $"{DateTimeOffset.FromUnixTimeSeconds(turn.At):yyyy-MM-ddTHH:mm:ss} {turn.Id} {turn.Holds}"));
    }
}
