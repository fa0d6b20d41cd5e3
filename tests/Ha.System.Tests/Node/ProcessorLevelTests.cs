using System.Diagnostics;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>The scripts of the package on different processors. Each runs with its own /proc/cpuinfo.</summary>
public sealed class ProcessorLevelTests : IDisposable
{
    private const string Kvm64 = "flags : fpu sse sse2 pni cx16 hypervisor";
    private const string Level2 = Kvm64 + " ssse3 sse4_1 sse4_2 popcnt";
    private const string Level3 = Level2 + " avx avx2 bmi1 bmi2 f16c fma abm movbe";

    private readonly string _root = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory, Requires(Need.Namespaces)]
    [InlineData(Kvm64, "install", true), InlineData(Kvm64, "upgrade", true), InlineData(Kvm64, "2", true)]
    [InlineData(Kvm64, "abort-upgrade", false), InlineData(Level2, "upgrade", false)]
    [InlineData("Features : fp asimd", "install", false)]
    public void The_package_refuses_a_processor_that_cannot_run_it(string processor, string action, bool isRefused)
    {
        var (code, errors) = Run(processor, "sh", Path.Combine(SourceTree.Root, "deploy/debian/preinst"), action);

        Assert.Equal(isRefused ? 1 : 0, code);
        Assert.Equal(isRefused, errors.Contains("this one lacks 'ssse3'", StringComparison.Ordinal));
    }

    [Fact, Requires(Need.Namespaces)]
    public void The_precompiled_code_follows_the_processor()
    {
        Unpack("1");
        Assert.Equal("1 default", ImageAfter("select", Level2));
        Assert.Equal("1 without AVX2", ImageAfter("activate", Level2));
        Assert.Equal("1 default", ImageAfter("select", Level3));
        Assert.Equal("1 without AVX2", ImageAfter("select", Level3.Replace(" fma", "", StringComparison.Ordinal)));
        Assert.Equal("1 default", File.ReadAllText($"{_root}/base/ha.r2r.dll"));

        Unpack("2");
        Assert.Equal("1 without AVX2", ImageAfter("select", Level3));
        Assert.Equal("2 default", ImageAfter("activate", Level3));
    }

    private void Unpack(string version)
    {
        if (Directory.Exists($"{_root}/base"))
        {
            Directory.Delete($"{_root}/base", recursive: true);
        }
        else
        {
            File.Copy(Path.Combine(SourceTree.Root, "deploy/versions"), $"{_root}/versions");
            File.CreateSymbolicLink($"{_root}/current", "base");
        }

        Directory.CreateDirectory($"{_root}/base");
        File.WriteAllText($"{_root}/base/ha.dll", version);
        File.WriteAllText($"{_root}/base/ha.r2r.dll", $"{version} default");
        File.WriteAllText($"{_root}/base/ha.r2r.no-avx2.dll", $"{version} without AVX2");
    }

    private string ImageAfter(string action, string processor)
    {
        Assert.Equal((0, ""), Run(processor, "sh", $"{_root}/versions", action));
        return File.ReadAllText($"{_root}/current/ha.r2r.dll");
    }

    private (int Code, string Errors) Run(string processor, params string[] command)
    {
        const string script = """
            mount --bind "$0" /proc/cpuinfo
            exec "$@"
            """;
        File.WriteAllText($"{_root}/cpuinfo", processor + "\n");
        using var process = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "sh", "-ec", script, $"{_root}/cpuinfo", .. command])
            {
                RedirectStandardError = true,
            })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, errors);
    }
}
