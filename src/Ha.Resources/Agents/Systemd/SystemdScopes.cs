using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Creates systemd scopes, which are units for processes that systemd did not start itself. Source:
/// systemd.scope(5).</summary>
/// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
/// <param name="isEmpty">Returns true if the scope with the given name has a cgroup without any process.</param>
internal sealed class SystemdScopes(string runDirectory, Func<string, bool> isEmpty) : IDisposable
{
    /// <summary>The slice in which the scopes are created, which is the same as for the host's services.</summary>
    public const string Slice = "system.slice";

    /// <summary>How often an old scope may prevent the creation before it is stopped, if it is empty.</summary>
    private const int AttemptsBeforeStop = 3;

    /// <summary>The timeout for creating a scope. It takes a few milliseconds unless systemd is busy.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(2);

    /// <summary>The retry interval while an old, empty scope with the same name still exists. systemd removes that
    /// scope by itself, but the signal for it may not arrive.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(20);

    private static readonly DbusValue[] s_none = [];

    private readonly SystemdBus _bus = new(runDirectory);

    /// <summary>True if systemd is running on this host.</summary>
    public bool IsAvailable => _bus.IsAvailable;

    /// <summary>Creates a scope for a process, and blocks until the process is in it.</summary>
    /// <param name="unit">The scope's name.</param>
    /// <param name="resource">The resource ID, for the scope's description.</param>
    /// <param name="limits">The memory and task limits of the scope.</param>
    /// <returns>Why the scope was not created, or empty if it was.</returns>
    public string Create(string unit, string resource, int process, ResourceLimits limits, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout < s_limit ? timeout : s_limit);
        return Create(unit, PropertiesOf(resource, process, limits), limit.Token).GetAwaiter().GetResult();
    }

    /// <summary>Closes the connection to systemd. Existing scopes are unaffected.</summary>
    public void Dispose() => _bus.Dispose();

    private async Task<string> Create(string unit, ValueList<DbusValue> properties, CancellationToken limit)
    {
        var isStopped = false;
        for (var attempt = 0; ; attempt++)
        {
            var (connection, error) = await _bus.Connect(limit);
            if (connection is null)
            {
                return error;
            }

            // systemd removes a scope when the kernel reports that its cgroup has become empty. Without that report,
            // as when the scope's only process was already a zombie, the scope stays active until it is stopped.
            if (attempt >= AttemptsBeforeStop && !isStopped && isEmpty(unit))
            {
                isStopped = true;
                await _bus.Submit(connection, "StopUnit", unit, "replace", limit);
            }

            // Skip decoding PropertiesChanged: systemd sends all properties of a new scope several times before it
            // reports the job as done.
            connection.UnreadSignal = "PropertiesChanged";
            using var watch = connection.Watch(signal => signal.Member switch
            {
                "JobRemoved" => signal.TextAt(2) == unit,
                "UnitRemoved" => signal.TextAt(0) == unit,
                _ => false,
            });
            switch (await _bus.StartScope(connection, unit, properties, limit))
            {
                case UnitReply<string>.Answered job:
                    return await AwaitJob(connection, watch, job.Value, limit);
                case UnitReply<string>.Refused refused
                    when refused.Name.EndsWith(".UnitExists", StringComparison.Ordinal):
                    await watch.Wait(s_retryInterval, limit);
                    break;
                case UnitReply<string>.Refused refused:
                    return $"systemd refused to create it ({refused.Text})";

                // If the time limit ends during a retry, the older unit is the cause, which is reported below.
                case UnitReply<string>.Lost lost when attempt == 0 || !limit.IsCancellationRequested:
                    return lost.Reason;
            }

            if (limit.IsCancellationRequested)
            {
                return "systemd has not removed an older unit of that name";
            }
        }
    }

    // Returns why the job did not succeed, or empty if it did.
    private static async Task<string> AwaitJob(
        DbusConnection connection, DbusWatch watch, string job, CancellationToken limit)
    {
        while (!limit.IsCancellationRequested && connection.DisconnectReason.Length == 0)
        {
            await watch.Wait(s_limit, limit);
            while (watch.TryTake(out var signal))
            {
                if (SystemdBus.JobOf(signal!) is { } ended && ended.Job == job)
                {
                    return ended.Result == "done"
                        ? ""
                        : $"its start job ended with the result '{SafeText.Of(ended.Result)}'";
                }
            }
        }

        return connection.DisconnectReason is { Length: > 0 } reason ? reason : "its start job did not end in time";
    }

    // Returns the scope's properties. Before and After order the host shutdown: the daemon stops first, so that it can
    // move or stop the resource, then the scope, then the basic and network targets. Delegate lets the daemon create
    // child cgroups in the scope.
    internal static ValueList<DbusValue> PropertiesOf(string resource, int process, ResourceLimits limits) =>
    [
        Property("PIDs", new DbusValue.Array("u", [DbusValue.Of((uint)process)])),
        Property("Description", DbusValue.Of($"{SafeText.Of(resource)}, run by HaCluster")),
        Property("Slice", DbusValue.Of(Slice)),
        Property("Delegate", DbusValue.Of(true)),
        .. limits.MemoryBytes is { } bytes ? [Property("MemoryMax", new DbusValue.Number('t', (ulong)bytes))] : s_none,
        .. limits.MemoryBytes is null ? s_none : [Property("MemorySwapMax", new DbusValue.Number('t', 0))],
        // Without this property, the scope would get systemd's DefaultTasksMax.
        Property("TasksMax", new DbusValue.Number('t', (ulong?)limits.Tasks ?? ulong.MaxValue)),
        Property("CollectMode", DbusValue.Of("inactive-or-failed")),
        Property("Before", new DbusValue.Array("s", [DbusValue.Of(UnitDropIn.ResourcesTarget)])),
        Property("After", new DbusValue.Array(
            "s",
            [
                DbusValue.Of("basic.target"), DbusValue.Of("network.target"),
                DbusValue.Of("resource-agents-deps.target"),
            ])),
    ];

    private static DbusValue Property(string name, DbusValue value) =>
        new DbusValue.Structure([DbusValue.Of(name), new DbusValue.Variant(value)]);
}
