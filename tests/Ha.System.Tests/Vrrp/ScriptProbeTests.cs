using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp;

/// <summary>Check scripts that run as an unprivileged user.</summary>
[Requires(Need.Root)]
public sealed class ScriptProbeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("ha-probe").FullName;

    private string Script => $"{_directory}/check";

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("sh", "755", "700")]
    [InlineData("bash", "755", "711")]
    [InlineData("sh", "700", "755")]
    public async Task A_script_that_its_user_cannot_read_has_not_run(string shell, string directoryMode, string mode)
    {
        Write(Script, $"#!/bin/{shell}\n", mode);
        SetMode(_directory, directoryMode);
        foreach (var command in (string[][])[[Script], ["/usr/bin/env", Script], [$"/bin/{shell}", Script]])
        {
            var result = await Run(command);
            Assert.True(result.IsNotRun, result.Failure);
            Assert.Contains("may not read it", result.Failure, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_script_that_cannot_read_another_file_has_failed()
    {
        var other = $"{_directory}/other";
        Write(other, "", "600");
        Write(Script, "#!/bin/sh\ncat < \"$1\" || exit 3\n", "755");
        SetMode(_directory, "755");
        Assert.Equal(new ProbeResult("the script exited with status 3"), await Run([Script, other]));
        Assert.Equal(new ProbeResult("the script exited with status 3"), await Run(["/bin/sh", Script, other]));
    }

    private static Task<ProbeResult> Run(string[] command) =>
        ScriptProbe.Run(command, "nobody", NotifyEnvironment.Minimal, Eventually.Limit, CancellationToken.None);

    private static void Write(string path, string text, string mode)
    {
        File.WriteAllText(path, text);
        SetMode(path, mode);
    }

    private static void SetMode(string path, string octal) =>
        File.SetUnixFileMode(path, (UnixFileMode)Convert.ToInt32(octal, 8));
}
