using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Agents.Vip.Provider;

/// <summary>The part of <c>ha:vip</c> for <c>announce = provider</c>. The agent puts the address on an interface, and
/// this class has the provider route it to this node.</summary>
/// <remarks>Only a start waits for the provider. Monitors and readiness report the last answer, and begin a call in the
/// background when one is due. At most one call runs for each resource.</remarks>
internal sealed class ProviderAddresses(IClusterFacts facts, TimeProvider time, IProviderCommand command) : IDisposable
{
    // A canceled command is killed well within this time. A stop must not fail because of one that cannot be.
    private static readonly TimeSpan s_cancelWait = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly long _createdAt = time.GetTimestamp();
    private bool _isDisposed;

    /// <summary>Called with a resource's ID to run its monitor now. It must not block.</summary>
    public Action<string> MonitorNow { get; init; } = static _ => { };

    /// <inheritdoc cref="BuiltIn.AgentContext.PublishReadiness"/>
    public Func<string, Task> PublishReadiness { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Writes a message to the daemon's log.</summary>
    public Action<string> Log { get; init; } = static _ => { };

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    /// <summary>Assigns the address to this node, and succeeds only if the provider confirms that in time.</summary>
    public async Task<(int Code, string Reason)> Start(
        string resource, VipParameters vip, TimeSpan timeout, CancellationToken cancel)
    {
        var deadline = Now + timeout;
        Task earlier;
        Task<(int, string)> start;
        lock (_gate)
        {
            // Nothing else may begin between the end of the earlier call and the start.
            earlier = Release(resource);
            var entry = EntryOf(resource, vip);
            var (target, released) = (entry.Target, entry.Cancel.Token);
            entry.Work = start = Task.Run(
                async () =>
                {
                    await earlier;
                    using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, released);
                    return await Acquire(entry, target, deadline, either.Token);
                },
                CancellationToken.None);
        }

        return await start;
    }

    /// <summary>Returns the result of a monitor that has found the address on this node.</summary>
    /// <remarks>Only a recurring monitor repairs an assignment. A probe also runs where the cluster does not want the
    /// address, and a node without quorum may have been replaced.</remarks>
    public (int Code, string Reason) Monitor(string resource, VipParameters vip, bool isRecurring)
    {
        var mayRepair = isRecurring && facts.IsActive && !facts.IsUnmanaged(resource, facts.Self);
        var members = facts.Members;
        lock (_gate)
        {
            var entry = EntryOf(resource, vip);
            if (!entry.State.IsHeld || !isRecurring || entry.Members != members)
            {
                // What a standby has found says nothing about an address that runs.
                entry.State = ProviderAddressRules.Refreshed(entry.State) with
                {
                    IsHeld = true, Known = entry.State.IsHeld ? entry.State.Known : null,
                };
                entry.Members = members;
            }

            BeginIfDue(entry, mayRepair);
            return ProviderAddressRules.ProblemOf(entry.State, vip.Address) is { } problem
                ? (OcfExit.Degraded, SafeText.Of(problem)) : (OcfExit.Ok, "");
        }
    }

    /// <summary>Records that the resource does not run here, and ends a call in progress, so that this node cannot
    /// assign the address after the next one has. It does not contact the provider.</summary>
    public Task Release(string resource)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(resource) is not { } entry)
            {
                return Task.CompletedTask;
            }

            entry.Cancel.Cancel();
            entry.Cancel = new CancellationTokenSource();
            entry.State = ProviderAddressRules.Refreshed(entry.State) with
            {
                IsHeld = false, ReleasedAt = entry.State.IsHeld ? Now : entry.State.ReleasedAt,
            };
            return Task.WhenAny(entry.Work.WaitAsync(s_cancelWait, time));
        }
    }

    /// <summary>Records that a monitor has not found the address on this node. A cleanup causes such a probe, and so
    /// a new query.</summary>
    public void OnNotRunning(string resource)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(resource) is { State.IsHeld: false } entry)
            {
                entry.State = ProviderAddressRules.Refreshed(entry.State);
            }
            else
            {
                _ = Release(resource);
            }
        }
    }

    /// <summary>Returns the readiness. It runs the monitor if a repair is due, whatever its interval is.</summary>
    public ResourceReadiness Observe(string resource, VipParameters vip)
    {
        ProviderState state;
        lock (_gate)
        {
            // A running resource keeps the parameters that it was started with, until it is reloaded.
            var entry = _entries.GetValueOrDefault(resource) is { State.IsHeld: true } held
                ? held : EntryOf(resource, vip);
            BeginIfDue(entry, mayRepair: false);
            state = entry.State;
        }

        if (ProviderAddressRules.NeedsRepair(state, Now))
        {
            MonitorNow(resource);
        }

        return ProviderAddressRules.ReadinessOf(state, vip.Address);
    }

    /// <summary>Returns a task that completes when the resource's call in progress has ended.</summary>
    public Task WhenIdle(string resource)
    {
        lock (_gate)
        {
            return _entries.GetValueOrDefault(resource)?.Work ?? Task.CompletedTask;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var entry in _entries.Values)
            {
                entry.Cancel.Cancel();
            }
        }
    }

    private Entry EntryOf(string resource, VipParameters vip)
    {
        var target = new ProviderTarget(resource, facts.Self, VipChecks.WithoutScope(vip.Address), vip.Provider!);
        if (!_entries.TryGetValue(resource, out var entry))
        {
            _entries[resource] = entry = new Entry { Target = target };
        }
        else if (entry.Target != target)
        {
            var wasHere = entry.State.WasHere && entry.Target.Address.Equals(target.Address);
            entry.State = ProviderAddressRules.Refreshed(entry.State) with { WasHere = wasHere };
            entry.Target = target;
        }

        return entry;
    }

    // The address may be here already although the assignment fails, so every attempt ends with a query.
    private async Task<(int Code, string Reason)> Acquire(
        Entry entry, ProviderTarget target, TimeSpan deadline, CancellationToken cancel)
    {
        for (var attempts = 1; ; attempts++)
        {
            var assigned = await command.Run(
                target, ProviderCommand.Assign, ProviderAddressRules.AssignTimeoutOf(deadline - Now), cancel);
            var left = new[] { ProviderAddressRules.StatusTimeout, deadline - Now }.Min();
            var status = await command.Run(target, ProviderCommand.Status, left, cancel);
            lock (_gate)
            {
                if (cancel.IsCancellationRequested)
                {
                    return (OcfExit.Failed, "the start was canceled");
                }

                entry.State = ProviderAddressRules.AfterStart(entry.State, status, Now);
                if (entry.State.IsHeld)
                {
                    return (OcfExit.Ok, "");
                }
            }

            var reason = ProviderAddressRules.WhyUnconfirmed(assigned, status);
            if (ProviderAddressRules.RetryPause(assigned, status, attempts, deadline - Now) is not { } pause)
            {
                var tries = attempts > 1 ? $" in {attempts} attempts" : "";
                return (OcfExit.Failed, SafeText.Of($"the provider has not assigned {target.Address} to this node{tries}: {reason}"));
            }

            Log($"start of {target.Resource} tries again in {pause.TotalSeconds:0} s: {reason}");
            await Task.Delay(pause, time, cancel);
        }
    }

    private void BeginIfDue(Entry entry, bool mayRepair)
    {
        var repairs = mayRepair && ProviderAddressRules.NeedsRepair(entry.State, Now);
        if (!_isDisposed && entry.Work.IsCompleted && (repairs || Now >= entry.State.QueryAt))
        {
            var (target, cancel) = (entry.Target, entry.Cancel.Token);
            entry.Work = Task.Run(() => Call(entry, target, repairs, cancel), CancellationToken.None);
        }
    }

    private async Task Call(Entry entry, ProviderTarget target, bool repairs, CancellationToken cancel)
    {
        var assigned = repairs
            ? await command.Run(target, ProviderCommand.Assign, ProviderAddressRules.AssignTimeout, cancel) : null;
        var status = await command.Run(target, ProviderCommand.Status, ProviderAddressRules.StatusTimeout, cancel);
        ProviderState before, after;
        lock (_gate)
        {
            if (cancel.IsCancellationRequested || entry.Target != target)
            {
                // The answer is outdated, but the call counts against the provider's rate limit.
                entry.State = entry.State with { QueriedAt = Now, QueryAt = Now + ProviderAddressRules.ShortPause };
                return;
            }

            before = entry.State;
            after = entry.State = assigned is null
                ? ProviderAddressRules.AfterQuery(before, status, target.Settings.Interval, Now)
                : ProviderAddressRules.AfterRepair(before, assigned, status, target.Settings.Interval, Now);
        }

        if ((before.Known, before.RepairError) != (after.Known, after.RepairError))
        {
            _ = Report(target.Resource, after.IsHeld);
        }
    }

    // The readiness comes first, because it distinguishes an outage from an unreachable API.
    private async Task Report(string resource, bool isHeld)
    {
        await PublishReadiness(resource);
        if (isHeld)
        {
            MonitorNow(resource);
        }
    }

    private sealed class Entry
    {
        public required ProviderTarget Target { get; set; }

        public ProviderState State { get; set; } = new();

        public ValueList<string> Members { get; set; }

        public Task Work { get; set; } = Task.CompletedTask;

        /// <summary>Cancels <see cref="Work"/>.</summary>
        public CancellationTokenSource Cancel { get; set; } = new();
    }
}
