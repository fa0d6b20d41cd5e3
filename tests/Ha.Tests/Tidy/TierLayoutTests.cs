using System.Text.RegularExpressions;

namespace Ha.Tests.Tidy;

/// <summary>Rules that span the test projects. TierTests checks the tests within each project.</summary>
public sealed partial class TierLayoutTests
{
    [Fact]
    public void Each_test_project_is_in_the_tier_table_and_checks_its_own_tiers()
    {
        var projects = SourceTree.Files("tests", "*.Tests.csproj").ToList();
        Assert.Equal(
            projects.Select(Path.GetFileNameWithoutExtension).Order(StringComparer.Ordinal),
            TierTable.Read().Select(row => row.Project).Distinct().Order(StringComparer.Ordinal));
        Assert.All(projects, path => Assert.Contains("Support/Support.props", File.ReadAllText(path), StringComparison.Ordinal));
    }

    [Fact]
    public void Each_tier_is_one_that_the_runner_knows() =>
        Assert.All(TierTable.Read(), row => Assert.Matches("^(unit|gate|(full|release)/[a-z][a-z0-9]*(-[a-z]+)*|inner)$", row.Tier));

    [Fact]
    public void Unit_tests_start_no_process_and_open_no_socket() => AssertNoMatch(
        SourceTree.Files("tests/Ha.Tests", "*.cs"), ProcessOrSocket(), "Move the test to Ha.System.Tests.");

    [Fact]
    public void Tests_skip_only_through_the_Requires_attribute() => AssertNoMatch(
        SourceTree.Files("tests", "*.cs"), OtherSkip(), "Use [Requires(Need.X)].");

    [Fact]
    public void Tests_poll_only_through_Eventually() => AssertNoMatch(
        SourceTree.Files("tests", "*.cs"), Spin(), "Use Eventually.True.");

    private static void AssertNoMatch(IEnumerable<string> files, Regex forbidden, string remedy)
    {
        var found = (
            from path in files
            where Path.GetFileName(path) != $"{nameof(TierLayoutTests)}.cs"
            from line in File.ReadLines(path).Index()
            let match = forbidden.Match(line.Item)
            where match.Success
            select $"{SourceTree.Relative(path)}:{line.Index + 1}: '{match.Value}'. {remedy}").ToList();
        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [GeneratedRegex(@"\b(Process\.Start|ProcessStartInfo|new Socket\(|TcpListener|TcpClient|UdpClient|HttpListener|TestPorts)")]
    private static partial Regex ProcessOrSocket();

    [GeneratedRegex(@"NOT RUN|: (Fact|Theory)Attribute\b")]
    private static partial Regex OtherSkip();

    [GeneratedRegex(@"SpinWait\.SpinUntil")]
    private static partial Regex Spin();
}
