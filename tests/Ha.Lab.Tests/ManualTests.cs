using Xunit.Abstractions;

namespace Ha.Lab.Tests;

/// <summary>The commands of README.md and docs/, typed as the pages have them by the scripts in manual/.</summary>
public sealed class ManualTests(ITestOutputHelper log)
{
    [Fact, Requires(Need.Python)]
    public void Each_command_of_the_pages_has_a_step()
    {
        var (code, output) = Lab.Manual("check");
        Assert.True(code == 0, output);
        log.WriteLine($"RAN: {output}");
    }

    [Theory, Requires(Need.Python)]
    [InlineData("```\nha status --new     what it does\n```", "README.md:4: no test runs `ha status --new`")]
    [InlineData("    unheard-of now  # a remark", "no test runs `unheard-of now`")]
    [InlineData("Then `ha node\nnew`.", "no test runs `ha node new`")]
    [InlineData("| `X=1 systemctl mask ha` |", "no test runs `X=1 systemctl mask ha`")]
    [InlineData("    ha events [-f] [--new]", "no test runs `ha events --new`")]
    [InlineData("    ha start|new NAME", "no test runs `ha new NAME`")]
    [InlineData("    ha node drain", "no test runs `ha node drain`")]
    [InlineData("Nothing.", "no page shows `ha status`")]
    [InlineData("Nothing.", "scsi.txt: docs/storage.md has no code block with `vgcreate`")]
    public void A_page_and_the_scripts_cannot_drift_apart(string page, string expected)
    {
        var folder = Directory.CreateTempSubdirectory("ha-manual");
        File.WriteAllText(Path.Combine(folder.FullName, "README.md"), $"# A page\n\n{page}\n");
        var (code, output) = Lab.Manual("--pages", folder.FullName, "check");
        folder.Delete(recursive: true);
        Assert.Equal(1, code);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/manual")]
    public void What_administrators_type_works_on_Debian_hosts() => Play("hosts");

    [Fact, Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/manual")]
    public void What_developers_type_works_in_the_source() => Play("source");

    [Fact, Requires(Need.Lab, Need.Corosync, Need.Postgres, Need.Promtool), Trait("Tier", "full/scenarios")]
    public void Each_fault_scenario_works_in_its_smallest_form() => Play("scenarios");

    internal static void Play(string part)
    {
        var (code, output) = Lab.Manual("--prefix", Lab.NewPrefix(), part);
        Assert.True(code == 0, output);
        Assert.Matches(@"\n[1-9]\d* commands did what the pages say", output);
    }
}
