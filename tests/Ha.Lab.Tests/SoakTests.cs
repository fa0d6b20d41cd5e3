namespace Ha.Lab.Tests;

[Requires(Need.Lab), Trait("Tier", "release/soak")]
public sealed class SoakTests
{
    [Fact]
    public void Memory_descriptors_threads_and_disk_use_level_off_within_an_hour()
    {
        var (code, output) = Lab.Script("soak");
        Assert.True(code == 0, output);
    }
}
