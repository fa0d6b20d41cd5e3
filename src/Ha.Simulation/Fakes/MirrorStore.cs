using Ha.Actors.Replication;

namespace Ha.Simulation.Fakes;

/// <summary>Runs the production SQLite log store on real files and gives it the same writes as a simulated disk. A
/// crash during a write leaves the files as a real disk might: only some sectors written, and the last one
/// torn.</summary>
internal sealed class MirrorStore : IDisposable
{
    private const int SectorBytes = 512;
    private const string Memory = "/dev/shm";

    private static int s_count;

    private readonly Random _random;
    private readonly string _directory;
    private SqliteLogStore _store;
    private int _number;

    public MirrorStore(Random random)
    {
        _random = random;
        _directory = Path.Combine(
            Directory.Exists(Memory) ? Memory : Path.GetTempPath(),
            $"ha-mirror-{Environment.ProcessId}-{Interlocked.Increment(ref s_count)}");
        _store = New(out _);
    }

    private string LogPath => Path.Combine(_directory, $"{_number}", "log.db");

    private string[] Files => [LogPath, LogPath + "-wal"];

    /// <summary>Applies a write that completed on the simulated disk.</summary>
    public void Write(Func<ILogStore, Task> write) => Must.Hold(write(_store).IsCompletedSuccessfully);

    /// <summary>Deletes the files and opens an empty store.</summary>
    public void Reset()
    {
        _store.Dispose();
        Directory.Delete(Path.Combine(_directory, $"{_number}"), recursive: true);
        _store = New(out _);
    }

    /// <summary>Simulates a power loss, during <paramref name="write"/> if it is not null.</summary>
    /// <returns>What the store finds when it is reopened.</returns>
    public LogOpening Crash(Func<ILogStore, Task>? write)
    {
        var left = Files.Select(Read).ToArray();
        if (write is not null)
        {
            Write(write);
            var whole = Files.Select(Read).ToArray();
            // SQLite syncs the WAL before it checkpoints any page into the database, so only one of the two files can
            // be torn.
            var isInLog = left[0].AsSpan().SequenceEqual(whole[0]) || _random.Next(2) == 0;
            left = isInLog ? [left[0], Torn(left[1], whole[1])] : [Torn(left[0], whole[0]), whole[1]];
        }

        _store.Dispose();
        Directory.Delete(Path.Combine(_directory, $"{_number}"), recursive: true);
        _number++;
        Directory.CreateDirectory(Path.Combine(_directory, $"{_number}"));
        foreach (var (path, bytes) in Files.Zip(left))
        {
            File.WriteAllBytes(path, bytes);
        }

        _number--;
        _store = New(out var opening);
        return opening;
    }

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private SqliteLogStore New(out LogOpening opening)
    {
        _number++;
        var store = new SqliteLogStore(LogPath);
        var opened = store.Open(default);
        Must.Hold(opened.IsCompletedSuccessfully);
        opening = opened.Result;
        return store;
    }

    private static byte[] Read(string path)
    {
        if (!File.Exists(path))
        {
            return [];
        }

        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    // Simulates a partial write: the changed sectors reach the disk either in order up to a random point, or as a
    // random subset.
    private byte[] Torn(byte[] before, byte[] after)
    {
        var bytes = new byte[Math.Max(before.Length, after.Length)];
        before.CopyTo(bytes, 0);
        var changed = Enumerable.Range(0, (after.Length + SectorBytes - 1) / SectorBytes)
            .Where(sector => !Sector(before, sector).SequenceEqual(Sector(after, sector))).ToList();
        var reached = _random.Next(changed.Count + 1);
        var isInOrder = _random.Next(2) == 0;
        for (var index = 0; index < changed.Count; index++)
        {
            if (isInOrder ? index < reached : _random.Next(4) > 0)
            {
                Sector(after, changed[index]).CopyTo(bytes.AsSpan(changed[index] * SectorBytes));
            }
            else if (isInOrder && index == reached)
            {
                var torn = Sector(after, changed[index]);
                torn[..(torn.Length / 2)].CopyTo(bytes.AsSpan(changed[index] * SectorBytes));
            }
        }

        return bytes;
    }

    private static ReadOnlySpan<byte> Sector(byte[] bytes, int number)
    {
        var start = Math.Min(bytes.Length, number * SectorBytes);
        return bytes.AsSpan(start, Math.Min(SectorBytes, bytes.Length - start));
    }
}
