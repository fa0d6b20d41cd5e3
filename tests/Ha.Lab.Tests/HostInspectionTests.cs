namespace Ha.Lab.Tests;

/// <summary>The gate asks the other hosts about a change.</summary>
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/lab")]
public sealed class HostInspectionTests
{
    [Theory]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void Every_host_checks_a_new_resource(Engine engine)
    {
        using var lab = Lab.Up(3, engine);
        lab.Apply(1, text => text);
        lab.UntilReady();
        var file = Path.GetTempFileName();
        File.WriteAllText(
            file, File.ReadAllText(Path.Combine(Lab.Root, "deploy/lab/web.conf")) + "\nresources.new.agent = \"ocf:lab:absent\"\n");
        // The findings go to standard error.
        var (code, output) = lab.On(1, "sh", "-c", $"{Repository.LabProgram} apply {file} --dry-run 2>&1");
        File.Delete(file);
        Assert.True(code == 0, output);
        Assert.All(["n2", "n3"], node => Assert.Contains($"on {node}, 'new'", output, StringComparison.Ordinal));
    }
}
