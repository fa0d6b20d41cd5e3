using System.Reflection;

namespace Ha.Testing;

/// <summary>Compiled into every test project, and checks that project against tests/tiers.txt.</summary>
public sealed class TierTests
{
    private const BindingFlags AllMethods =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly Assembly s_assembly = typeof(TierTests).Assembly;

    [Fact]
    public void Each_test_is_in_exactly_one_tier()
    {
        var rows = Rows();
        Assert.Single(rows, row => row.IsDefault);
        Assert.Distinct(rows.Select(row => row.Tier));
        var allowed = rows.Where(row => !row.IsDefault).Select(row => row.Tier).ToList();
        var wrong = Tests()
            .Where(test => test.Traits.Count > 1 || test.Traits.Except(allowed).Any())
            .Select(test => $"{test.Name} has the Tier traits [{string.Join(", ", test.Traits)}]. "
                + $"Give it none, or one of [{string.Join(", ", allowed)}], or add a row to tests/tiers.txt.")
            .ToList();
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public void Each_row_of_the_tier_table_has_a_test()
    {
        var used = Tests().SelectMany(test => test.Traits).ToHashSet();
        Assert.All(Rows().Where(row => !row.IsDefault), row => Assert.Contains(row.Tier, used));
    }

    // No stage selects the tier "inner", so such a test runs only if another test starts it by name.
    [Fact]
    public void Each_inner_test_is_started_by_another_test()
    {
        var directory = Path.Combine(Repository.Root, "tests", s_assembly.GetName().Name!);
        Assert.All(Tests().Where(test => test.Traits.Contains("inner")), test => Assert.Contains(
            Directory.EnumerateFiles(directory, "*Tests.cs", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains($"nameof({test.Name.Split('.')[1]})", StringComparison.Ordinal)));
    }

    private static List<TierRow> Rows() => [.. TierTable.Read().Where(row => row.Project == s_assembly.GetName().Name)];

    private static IEnumerable<(string Name, List<string> Traits)> Tests() =>
        from type in s_assembly.GetTypes()
        where !type.IsAbstract
        from method in type.GetMethods(AllMethods)
        where method.IsDefined(typeof(FactAttribute))
        select ($"{type.Name}.{method.Name}", TierTraits(type).Concat(TierTraits(method)).ToList());

    private static IEnumerable<string> TierTraits(MemberInfo member) =>
        from attribute in member.CustomAttributes
        where attribute.AttributeType == typeof(TraitAttribute) && attribute.ConstructorArguments[0].Value is "Tier"
        select (string)attribute.ConstructorArguments[1].Value!;
}
