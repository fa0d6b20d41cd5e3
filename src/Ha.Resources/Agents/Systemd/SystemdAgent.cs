using System.Diagnostics;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Units of systemd as resources. Each operation asks for a job and follows it by signals; a connection that
/// breaks (systemd executes itself anew, a bus restarts) is made again within the operation's time, and the unit's
/// state is read anew, so that nothing rests on a signal that was missed.</summary>
/// <param name="runFolder">/run, or a stand-in for it.</param>
public sealed class SystemdAgent(string runFolder = SystemdBus.DefaultRunFolder) : IResourceAgents, IDisposable
{
    /// <summary>Jobs that one operation may ask for: more than one only after a lost connection.</summary>
    private const int MaxJobs = 8;

    /// <summary>How often a unit is looked at although no signal came.</summary>
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SystemdBus _bus = new(runFolder);
    private readonly UnitWatch _watch = new();

    /// <summary>Whether a person has taken the cluster's hands off a resource: then looking at it changes nothing. By
    /// default so for all.</summary>
    public Func<string, bool> IsUnmanaged { get; init; } = _ => true;

    /// <summary>Told the resource of a unit that changed its state though nobody here asked for it: look at it. Called
    /// on a thread that must not wait.</summary>
    public Action<string> Happened
    {
        set => _watch.Happened = value;
    }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
#pragma warning disable RS0030 // How long systemd took.
        var start = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
        if (UnitNames.Of(request.Agent.Type) is not { } unit)
        {
            return new AgentResult(
                OperationStatus.Error, 6, $"'{SafeText.Of(request.Agent.Type)}' cannot be the name of a unit", TimeSpan.Zero);
        }

        if (!_bus.IsThere)
        {
            return AgentResult.NotRun(5, $"systemd does not run here: {runFolder}/systemd is not there");
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(request.Timeout);
        var isToStay = request is { Action: "monitor", Interval.Ticks: 0 } && !IsUnmanaged(request.ResourceId);
        if (request.Action != "monitor")
        {
            _watch.Forget(request.ResourceId);
        }

        var run = new UnitRun(_bus, runFolder, request.Action, unit, isToStay, limit.Token);
        var answer = await Follow(run, limit.Token).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (answer is { ExitCode: 0 } && request.Action is not ("stop" or "validate-all")
            && await _bus.Connect(limit.Token).ConfigureAwait(false) is { Connection: { } connection })
        {
            _watch.Watch(request.ResourceId, run.Path, connection);
        }

        var took = Stopwatch.GetElapsedTime(start);
        return answer switch
        {
            null when run.WhenLate() is { } late =>
                new AgentResult(OperationStatus.Done, late.ExitCode, late.Reason, took),
            null => new AgentResult(
                OperationStatus.Timeout, 1,
                SafeText.Of($"{request.Action} took longer than {request.Timeout.TotalSeconds:0.###} s: {run.Situation}"),
                took),
            { ExitCode: 5 } => new AgentResult(OperationStatus.NotInstalled, 5, answer.Reason, took),
            _ => new AgentResult(OperationStatus.Done, answer.ExitCode, answer.Reason, took),
        };
    }

    /// <summary>What a person should change so that a unit is the cluster's alone, a sentence each; nothing where
    /// systemd does not say in time.</summary>
    /// <param name="type">The unit, as in the agent's name.</param>
    /// <param name="timeout">How long systemd may take.</param>
    /// <param name="cancel">Ends the waiting.</param>
    public async Task<ValueList<string>> Advice(string type, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        if (UnitNames.Of(type) is not { } named
            || await _bus.Connect(limit.Token).ConfigureAwait(false) is not { Connection: { } connection }
            || await UnitLookup.Find(_bus, connection, named, limit.Token).ConfigureAwait(false)
                is not UnitReply<(string Name, string Path)>.Answered { Value: var (name, path) }
            || await _bus.Read(connection, name, path, limit.Token).ConfigureAwait(false)
                is not UnitReply<UnitState>.Answered { Value: var unit })
        {
            return [];
        }

        return UnitAdvice.Of(new UnitSurroundings(
            unit, await All(unit.Triggers).ConfigureAwait(false), await All(unit.WantedBy).ConfigureAwait(false),
            await _bus.IsEmpty(connection, name, path, limit.Token).ConfigureAwait(false)));

        async Task<ValueList<UnitState>> All(ValueList<string> names)
        {
            var all = new List<UnitState>();
            foreach (var one in names)
            {
                if (await _bus.Load(connection, one, limit.Token).ConfigureAwait(false)
                        is UnitReply<string>.Answered found
                    && await _bus.Read(connection, one, found.Value, limit.Token).ConfigureAwait(false)
                        is UnitReply<UnitState>.Answered { Value: var state })
                {
                    all.Add(state);
                }
            }

            return all.ToValueList();
        }
    }

    /// <summary>Closes the connection.</summary>
    public void Dispose() => _bus.Dispose();

    // One connection after the other, until there is an answer or the time is over.
    private static async Task<UnitStep.Answer?> Follow(UnitRun run, CancellationToken limit)
    {
        while (!limit.IsCancellationRequested)
        {
            if (await run.OnOneConnection(s_lookInterval, MaxJobs).ConfigureAwait(false) is { } answer)
            {
                return answer;
            }

            try
            {
#pragma warning disable RS0030 // A bus comes back in real time.
                await Task.Delay(s_retryDelay, limit).ConfigureAwait(false);
#pragma warning restore RS0030
            }
            catch (OperationCanceledException)
            {
                return null;
            }
        }

        return null;
    }
}
