using System.Collections.Concurrent;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Detects through D-Bus signals when a running unit stops being active. Such an event is not treated as a
/// failure; it only makes a monitor run at once. Each watch fires once, and is set up again after a monitor has found
/// the unit running.</summary>
/// <param name="awaitsStart">True to detect the opposite: that a stopped unit is started.</param>
internal sealed class UnitWatch(bool awaitsStart = false)
{
    // Maps a unit's D-Bus object path to its resource ID.
    private readonly ConcurrentDictionary<string, string> _resources = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private DbusConnection? _connection;

    /// <summary>Called with the resource's ID when its unit stops being active. It must not block.</summary>
    public Action<string> OnUnitChanged { get; set; } = _ => { };

    /// <summary>Starts watching a resource's unit.</summary>
    /// <param name="path">The unit's object path.</param>
    /// <param name="connection">The connection on which its signals arrive.</param>
    public void Watch(string resource, string path, DbusConnection connection)
    {
        _resources[path] = resource;
        lock (_gate)
        {
            if (_connection != connection)
            {
                _connection = connection;
                _ = Listen(connection);
            }
        }
    }

    /// <summary>Stops watching a resource, because the cluster is about to change its state deliberately.</summary>
    public void Unwatch(string resource)
    {
        foreach (var (path, _) in _resources.Where(pair => pair.Value == resource))
        {
            _resources.TryRemove(path, out _);
        }
    }

    // Handles signals until the connection ends. They are handled in the watch's filter rather than queued, so that
    // none is dropped in a burst. After the connection has ended, signals may have been missed, so a monitor is
    // triggered for every watched resource. Those monitors also reconnect.
    private async Task Listen(DbusConnection connection)
    {
        using (var watch = connection.Watch(OnSignal))
        {
            await watch.Wait(Timeout.InfiniteTimeSpan, CancellationToken.None);
        }

        foreach (var path in _resources.Keys)
        {
            Notify(path);
        }
    }

    private bool OnSignal(DbusMessage signal)
    {
        if (signal is { Member: "PropertiesChanged", Body: [_, DbusValue.Array changed, ..] }
            && _resources.ContainsKey(signal.Path)
            && changed.Items.OfType<DbusValue.Entry>().Any(entry =>
                entry is { Key: DbusValue.Text { Value: "ActiveState" } } && entry.Content.Unwrap()
                    is DbusValue.Text { Value: var state } && IsAwaited(state)))
        {
            Notify(signal.Path);
        }

        return false;
    }

    private bool IsAwaited(string state) =>
        awaitsStart ? state is "active" or "activating" : state is not ("active" or "reloading" or "refreshing");

    private void Notify(string path)
    {
        if (_resources.TryRemove(path, out var resource))
        {
            OnUnitChanged(resource);
        }
    }
}
