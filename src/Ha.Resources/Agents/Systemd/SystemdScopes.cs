using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Scopes: units of systemd for processes that others have started. Source: systemd.scope(5).</summary>
/// <param name="runFolder">/run, or a stand-in for it.</param>
internal sealed class SystemdScopes(string runFolder) : IDisposable
{
    /// <summary>The slice that they are in, with the services of the host.</summary>
    public const string Slice = "system.slice";

    /// <summary>systemd takes some milliseconds, or is busy with its own affairs.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(2);

    /// <summary>The scope of the same name that has just become empty goes by itself; if nobody says so, ask again.
    /// </summary>
    private static readonly TimeSpan s_askInterval = TimeSpan.FromMilliseconds(20);

    private static readonly DbusValue[] s_none = [];

    private readonly SystemdBus _bus = new(runFolder);

    /// <summary>systemd runs here.</summary>
    public bool IsThere => _bus.IsThere;

    /// <summary>Makes a scope with a process in it, and waits until the process is in it. To be called on a thread that
    /// may wait.</summary>
    /// <param name="unit">Its name.</param>
    /// <param name="resource">What it is for.</param>
    /// <param name="process">The process.</param>
    /// <param name="limits">What all in it may use.</param>
    /// <param name="timeout">How long that may take at most.</param>
    /// <returns>False where systemd made none in time.</returns>
    public bool Make(string unit, string resource, int process, ResourceLimits limits, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout < s_limit ? timeout : s_limit);
        return Make(unit, PropertiesOf(resource, process, limits), limit.Token).GetAwaiter().GetResult();
    }

    /// <summary>Closes the connection. The scopes stay.</summary>
    public void Dispose() => _bus.Dispose();

    private async Task<bool> Make(string unit, ValueList<DbusValue> properties, CancellationToken limit)
    {
        while (!limit.IsCancellationRequested)
        {
            var (connection, _) = await _bus.Connect(limit).ConfigureAwait(false);
            if (connection is null)
            {
                return false;
            }

            // systemd tells all properties of a new scope, several times, before it says that the scope is there.
            connection.UnreadSignal = "PropertiesChanged";
            using var watch = connection.Watch(signal => signal.Member switch
            {
                "JobRemoved" => signal.TextAt(2) == unit,
                "UnitRemoved" => signal.TextAt(0) == unit,
                _ => false,
            });
            switch (await _bus.StartScope(connection, unit, properties, limit)
                .ConfigureAwait(false))
            {
                case UnitReply<string>.Answered job:
                    return await IsDone(connection, watch, job.Value, limit).ConfigureAwait(false);
                case UnitReply<string>.Refused refused
                    when refused.Name.EndsWith(".UnitExists", StringComparison.Ordinal):
                    await watch.Wait(s_askInterval, limit).ConfigureAwait(false);
                    break;
                default:
                    return false;
            }
        }

        return false;
    }

    private static async Task<bool> IsDone(
        DbusConnection connection, DbusWatch watch, string job, CancellationToken limit)
    {
        while (!limit.IsCancellationRequested && connection.LostBecause.Length == 0)
        {
            await watch.Wait(s_limit, limit).ConfigureAwait(false);
            while (watch.TryTake(out var signal))
            {
                if (SystemdBus.JobOf(signal!) is { } ended && ended.Job == job)
                {
                    return ended.Result == "done";
                }
            }
        }

        return false;
    }

    // The host's shutdown ends it after our program, which has moved or stopped by then what it can, and before all
    // that our program needs, too. Groups in it are ours.
    private static ValueList<DbusValue> PropertiesOf(string resource, int process, ResourceLimits limits) =>
    [
        Property("PIDs", new DbusValue.Array("u", [DbusValue.Of((uint)process)])),
        Property("Description", DbusValue.Of($"{SafeText.Of(resource)}, run by HaCluster")),
        Property("Slice", DbusValue.Of(Slice)),
        Property("Delegate", DbusValue.Of(true)),
        .. limits.MemoryBytes is { } bytes ? [Property("MemoryMax", new DbusValue.Number('t', (ulong)bytes))] : s_none,
        .. limits.Tasks is { } tasks ? [Property("TasksMax", new DbusValue.Number('t', (ulong)tasks))] : s_none,
        Property("CollectMode", DbusValue.Of("inactive-or-failed")),
        Property("Before", new DbusValue.Array("s", [DbusValue.Of(UnitDropIn.OwnUnit)])),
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
