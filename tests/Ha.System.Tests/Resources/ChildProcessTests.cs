using System.IO.Pipes;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Tests.Resources;

/// <summary>What programs get from the process that starts them.</summary>
public sealed class ChildProcessTests
{
    [Fact, Requires(Need.Root)]
    public void A_program_is_not_preferred_though_who_starts_it_is()
    {
        var told = "";
        var preferred = new Thread(() =>
        {
            Assert.Equal(0, Libc.setpriority(NativeProcess.PrioProcess, 0, -20));
            told = ChildProcess.Run(
                "/usr/bin/nice", [], new Dictionary<string, string>(), "", TimeSpan.FromSeconds(20), default).Result.Output;
        });
        preferred.Start();
        preferred.Join();
        Assert.Equal("0\n", told);
    }

    [Fact]
    public async Task A_program_does_not_inherit_a_descriptor_that_lacks_close_on_exec()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.Inheritable);
        var end = await ChildProcess.Run(
            "/bin/sh", ["sh", "-c", "ls /proc/$$/fd; true"], new Dictionary<string, string>(), "",
            TimeSpan.FromSeconds(20), default);
        pipe.DisposeLocalCopyOfClientHandle();
        Assert.Equal("0\n1\n2\n", end.Output);
    }

    [Fact]
    public async Task A_descendant_in_its_own_process_group_ends_with_the_program()
    {
        var file = Path.GetTempFileName();
        using var cancel = new CancellationTokenSource();
        var run = ChildProcess.Run(
            "/bin/sh", ["sh", "-c", $"timeout 600 sh -c 'echo $$ > {file}; exec sleep 600'; true"],
            new Dictionary<string, string>(), "", TimeSpan.FromMinutes(10), cancel.Token);
        var pid = 0;
        await Eventually.TrueAsync(async () => int.TryParse(await File.ReadAllTextAsync(file), out pid));
        File.Delete(file);
        await cancel.CancelAsync();
        await run;
        await Eventually.TrueAsync(() => Task.FromResult(ProcessStat.Find(pid) is null));
    }

    [Fact]
    public async Task A_program_is_not_spared_when_memory_runs_out_though_who_starts_it_is()
    {
        // A score of ours that is not the ordinary one; not everybody may have one below it.
        const string own = "/proc/self/oom_score_adj";
        var before = await File.ReadAllTextAsync(own);
        await File.WriteAllTextAsync(own, "7");
        try
        {
            var end = await ChildProcess.Run(
                "/bin/sh", ["sh", "-c", "until read score < /proc/$$/oom_score_adj && [ $score = 0 ]; do :; done"],
                new Dictionary<string, string>(), "", TimeSpan.FromSeconds(10), default);
            Assert.Equal(0, end.ExitCode);
        }
        finally
        {
            await File.WriteAllTextAsync(own, before);
        }
    }
}
