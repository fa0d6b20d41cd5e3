using System.Collections.Concurrent;
using Ha.Api.Procedures.ClusterTests;
using Ha.InformationBase.Records;

namespace Ha.Daemon.ClusterTests;

/// <summary>Does this host's part of <c>ha test cluster</c>.</summary>
internal sealed class HostTestActions(HostInventory inventory, HostFaults faults, TestClients clients)
{
    // The procedure's actor asks again, and takes other steps in between.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(string Step, string Kind), Task<TestOutcome>> _begun = new();

    /// <summary>Starts an action once. Returns null while it runs.</summary>
    public async Task<TestOutcome?> Run(TestAction action)
    {
        foreach (var key in _begun.Keys.Where(key => key.Step != action.StepId))
        {
            _begun.TryRemove(key, out _);
        }

        var work = _begun.GetOrAdd((action.StepId, action.Kind), _ => Task.Run(() => Begin(action)));
        await ((Task)work).WaitAsync(s_longestWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted ? await work : null;
    }

    private Task<TestOutcome> Begin(TestAction action) => action.Kind switch
    {
        TestAction.StartClients => clients.Start(action),
        TestAction.StopClients => clients.Stop(),
        TestStep.Inspect => inventory.Inspect(action.Services),
        TestStep.Kill => Task.FromResult(faults.Kill(action.Services)),
        TestStep.RestartDaemon => HostFaults.RestartDaemon(),
        TestStep.HangDaemon => faults.HangDaemon(),
        TestStep.Isolate => faults.Isolate(),
        _ => faults.CutLink(),
    };
}
