using System.Collections.Concurrent;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Hears of units that leave the state in which the cluster believes them. That is a reason to look, and no
/// more: it tells once, and is asked anew when somebody has looked.</summary>
internal sealed class UnitWatch
{
    // By the path of the unit's object.
    private readonly ConcurrentDictionary<string, string> _resources = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private DbusConnection? _connection;

    /// <summary>Told the resource, on a thread that must not wait.</summary>
    public Action<string> Happened { get; set; } = _ => { };

    /// <summary>Listens from now on.</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="path">Its unit's object.</param>
    /// <param name="connection">Where signals come.</param>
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

    /// <summary>What happens to it now is asked for.</summary>
    public void Forget(string resource)
    {
        foreach (var (path, _) in _resources.Where(pair => pair.Value == resource))
        {
            _resources.TryRemove(path, out _);
        }
    }

    // Signals are heard while they are read, so that none is lost when many come. When the connection ends, what
    // happened since is not known: everything is looked at, which makes a new connection, too.
    private async Task Listen(DbusConnection connection)
    {
        using (var watch = connection.Watch(Hear))
        {
            await watch.Wait(Timeout.InfiniteTimeSpan, CancellationToken.None).ConfigureAwait(false);
        }

        foreach (var path in _resources.Keys)
        {
            Tell(path);
        }
    }

    private bool Hear(DbusMessage signal)
    {
        if (signal is { Member: "PropertiesChanged", Body: [_, DbusValue.Array changed, ..] }
            && _resources.ContainsKey(signal.Path)
            && changed.Items.OfType<DbusValue.Entry>().Any(entry =>
                entry is { Key: DbusValue.Text { Value: "ActiveState" } } && entry.Content.Bare()
                    is DbusValue.Text { Value: not ("active" or "reloading" or "refreshing") }))
        {
            Tell(signal.Path);
        }

        return false;
    }

    private void Tell(string path)
    {
        if (_resources.TryRemove(path, out var resource))
        {
            Happened(resource);
        }
    }
}
