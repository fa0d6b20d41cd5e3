using System.Reflection;
using Ha.Health;
using Ha.Tests.Tidy;

namespace Ha.Tests.Health;

public sealed class ConditionPageTests
{
    private const string Introduction = """
        # Condition codes

        This page is generated from the source. [Monitoring](monitoring.md#conditions) explains conditions
        and their alerts.

        """;

    internal static IEnumerable<ConditionKind> Kinds => typeof(Condition).Assembly.GetTypes()
        .SelectMany(type => type.GetFields(BindingFlags.Public | BindingFlags.Static))
        .Where(one => one.FieldType == typeof(ConditionKind)).Select(one => (ConditionKind)one.GetValue(null)!);

    [Fact]
    public void The_page_of_condition_codes_is_current()
    {
        var text = Introduction + string.Concat(
            Kinds.OrderBy(kind => kind.Code, StringComparer.Ordinal).GroupBy(kind => kind.Severity)
                .OrderByDescending(same => same.Key).Select(Section));
        var path = $"{SourceTree.Root}/docs/conditions.md";
        if (Environment.GetEnvironmentVariable("HA_WRITE_SCRIPTS") == "1")
        {
            File.WriteAllText(path, text);
        }

        Assert.True(text == File.ReadAllText(path), "docs/conditions.md is out of date; run this test with HA_WRITE_SCRIPTS=1");
    }

    private static string Section(IGrouping<Severity, ConditionKind> kinds) =>
        $"\n## {Verdict.Of([kinds.Key])} (severity {Verdict.NameOf(kinds.Key)})\n\n"
        + "| Code | Meaning | What to do |\n| --- | --- | --- |\n"
        + string.Concat(kinds.Select(kind => $"| `{kind.Code}` | {kind.Meaning} | {kind.Action} |\n"));
}
