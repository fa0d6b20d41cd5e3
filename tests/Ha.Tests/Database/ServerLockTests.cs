using Ha.Databases.Server;

namespace Ha.Tests.Database;

/// <summary>The reconcile loop of a database server.</summary>
public sealed class ServerLockTests
{
    [Fact]
    public async Task An_unexpected_exception_is_logged_and_does_not_end_the_loop()
    {
        using var serverLock = new ServerLock();
        var (passes, log) = (0, new List<string>());
        await serverLock.RunLoop(
            new MemoryCluster(["n1"]).Of("n1"), TimeProvider.System, Pass, () => TimeSpan.Zero, _ => false, log.Add);
        Assert.Equal(3, passes);
        Assert.Contains("NotSupportedException: from a library", Assert.Single(log), StringComparison.Ordinal);

        Task Pass(CancellationToken cancel)
        {
            if (++passes < 3)
            {
                throw new NotSupportedException("from a library");
            }

            serverLock.Dispose();
            return Task.CompletedTask;
        }
    }
}
