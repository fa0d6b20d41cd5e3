using System.Diagnostics;

namespace Ha.Tests.Vrrp;

/// <summary>The packages only recommend libpcap, so its commands must explain its absence.</summary>
public sealed class MissingLibpcapTests
{
    private const string Hide = "for file in /usr/lib/*/libpcap.so.1.*; do mount --bind /dev/null $file; done; exec \"$@\"";

    [Theory, Requires(Need.Namespaces)]
    [InlineData("vrrp decode /dev/null", 65)]
    [InlineData("arp watch --read /dev/null", 65)]
    [InlineData("vrrp watch lo", 69)]
    public async Task A_command_names_the_package_to_install(string command, int code)
    {
        var run = await Process.RunAndCaptureTextAsync(
            "/usr/bin/unshare",
            ["--mount", "--net", "sh", "-c", Hide, "sh", Path.Combine(AppContext.BaseDirectory, "ha"), .. command.Split(' ')]);
        Assert.Contains("This command requires libpcap. To install it, ", run.StandardError, StringComparison.Ordinal);
        Assert.Equal(code, run.ExitStatus.ExitCode);
    }
}
