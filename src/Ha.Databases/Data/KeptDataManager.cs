using Ha.Databases.Server;
using Ha.Resources.Agents;

namespace Ha.Databases.Data;

/// <summary>Lists and deletes the data that re-clones have moved aside; see <see cref="KeptData"/>.</summary>
internal sealed class KeptDataManager(IDatabaseAdapter adapter, Func<TimeSpan> now, Func<string, Task> announce)
{
    private static readonly TimeSpan s_diskInterval = TimeSpan.FromSeconds(5);

    private readonly DatabaseServer _server = adapter.Server;
    private readonly InstanceFacts _facts = adapter.Server.Facts;
    private TimeSpan? _listedAt;
    private (TimeSpan At, bool HasRoom)? _room;
    private List<string>? _listed;
    private Task _removal = Task.CompletedTask;
    private bool _isPurging;

    public async Task<bool> HasRoom(CancellationToken cancel)
    {
        if (_room is not { } known || now() - known.At >= s_diskInterval)
        {
            var hasRoom = adapter.HasRoomForCopy();
            if (!hasRoom && RepairRules.Expired(NamesOf(Paths()), needsRoom: true) is { IsEmpty: false } expired)
            {
                await Remove(expired, cancel);
                hasRoom = adapter.HasRoomForCopy();
            }

            _room = known = (now(), hasRoom);
        }

        return known.HasRoom;
    }

    public async Task Manage(CancellationToken cancel)
    {
        // An older 'ha db purge' uses the attribute of the other requests.
        var purge = Array.Find(
            [DatabaseNames.PurgeRequest, DatabaseNames.Request],
            name => _facts.Published(_facts.Cluster.Self, name) == DatabaseNames.PurgeRequest);
        if (purge is not null && !_isPurging)
        {
            // Data that a re-clone has replaced since the last listing was not what the administrator meant.
            (_isPurging, _removal) = (true, RemoveAfter(_removal, NamesOf(_listed ?? Paths())));
        }

        var isPurged = _isPurging && _removal.IsCompleted;
        if (isPurged)
        {
            (_isPurging, _room) = (false, null);
            await _removal;
        }

        if (isPurged || _listedAt is null || now() - _listedAt >= s_diskInterval)
        {
            (_listedAt, _listed) = (now(), Paths());
            var paths = string.Join(", ", _listed);
            await _facts.Publish(DatabaseNames.Kept, paths.Length > 0 ? SafeText.Of(paths) : null, cancel);
        }

        if (isPurged && purge is not null)
        {
            await _facts.Publish(purge, null, cancel);
        }
    }

    /// <summary>Returns the size of the copy that is being made.</summary>
    public long CopiedBytes() => DiskSpace.StagedBytes(_server.Account, () => adapter.DataDirectories);

    public List<string> Paths() => adapter.DataDirectories is var directories
        ? _server.Account.Impersonate(() => directories.SelectMany(KeptData.List).ToList()) : [];

    public static List<string> NamesOf(List<string> paths) =>
        [.. paths.Select(path => Path.GetFileName(path)).Distinct(StringComparer.Ordinal)];

    public async Task Remove(IReadOnlyList<string> names, CancellationToken cancel)
    {
        await (_removal = RemoveAfter(_removal, names)).WaitAsync(cancel);
        Invalidate();
    }

    /// <summary>Makes the next calls read the disk again.</summary>
    public void Invalidate() => (_listedAt, _room) = (null, null);

    // A deletion can take minutes, so neither the checks of a running server nor a stop wait for it.
    private async Task RemoveAfter(Task earlier, IReadOnlyList<string> names)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (names.Count == 0)
        {
            return;
        }

        var directories = adapter.DataDirectories;
        await _server.Account.ImpersonateAsync(() =>
        {
            directories.ToList().ForEach(directory => KeptData.Remove(directory, names));
            return true;
        });
        await announce($"deleted old data that was saved before this node copied the primary's data. Deleted backup directories: {string.Join(", ", names)}");
    }
}
