using Ha.Cli;

namespace Ha.Tests.Node;

public sealed class AnsweredTreeTests
{
    [Fact]
    public async Task A_node_builds_its_commands_once_however_often_it_is_asked()
    {
        static Task<int> Ask() => CommandTree.RunInProcess(
            ["pause"], new ChangeInterceptor { Output = TextWriter.Null, Error = TextWriter.Null });
        await Ask();
        var before = GC.GetAllocatedBytesForCurrentThread();
        CommandTree.Build();
        var built = GC.GetAllocatedBytesForCurrentThread();
        var asked = Ask();
        var answered = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(0, await asked);
        Assert.InRange(answered - built, 0, built - before);
    }

    [Fact]
    public async Task Calls_at_the_same_time_keep_their_own_words()
    {
        var wanted = await Task.WhenAll(Enumerable.Range(0, 200).Select(number => Task.Run(async () =>
        {
            var caught = new ChangeInterceptor { Output = TextWriter.Null, Error = TextWriter.Null };
            await CommandTree.RunInProcess(["stop", $"r{number}"], caught);
            return Assert.Single(caught.Captured!.Consents.Allowed!);
        })));
        Assert.Equal(Enumerable.Range(0, 200).Select(number => $"r{number}"), wanted);
    }
}
