using Ha.Resources.Checks;
using Ha.Resources.Secrets;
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

    [Fact]
    public async Task A_script_gets_the_value_of_a_secret_and_does_not_run_without_it()
    {
        var secrets = new SecretStore($"{_directory}/secrets", null);
        Task<ProbeResult> Compare() => ScriptProbe.Run(
            ["/usr/bin/test", "--pass=secret://db", "=", "--pass=a $1 b"], "nobody", NotifyEnvironment.Minimal,
            Eventually.Limit, CancellationToken.None, secrets);
        var missing = await Compare();
        Assert.True(missing.IsNotRun);
        Assert.StartsWith("the secret referenced as secret://db is not set", missing.Failure, StringComparison.Ordinal);
        Assert.Equal("", secrets.Save("db", "a $1 b"));
        Assert.Equal(ProbeResult.Passed, await Compare());
    }

    [Fact]
    public async Task A_wrapped_script_of_another_user_is_refused_or_for_a_router_runs_without_root()
    {
        Write(Script, "#!/bin/sh\ntest $(id -un) = nobody\n", "757");
        SetMode(_directory, "755");
        string[] command = ["/usr/bin/timeout", "60", Script];
        Assert.True((await Run(command, "root")).IsNotRun);
        Assert.Equal(ProbeResult.Passed, await Run(command, ScriptAccount.OfTrackScript("root", command)));
        Assert.Equal("root", ScriptAccount.OfTrackScript("root", ["/usr/bin/timeout", "60", "true"]));
    }

    private static Task<ProbeResult> Run(string[] command, string user = "nobody") =>
        ScriptProbe.Run(command, user, NotifyEnvironment.Minimal, Eventually.Limit, CancellationToken.None);

    private static void Write(string path, string text, string mode)
    {
        File.WriteAllText(path, text);
        SetMode(path, mode);
    }

    private static void SetMode(string path, string octal) =>
        File.SetUnixFileMode(path, (UnixFileMode)Convert.ToInt32(octal, 8));
}
