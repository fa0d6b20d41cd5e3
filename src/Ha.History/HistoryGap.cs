using System.Text.Json;

namespace Ha.History;

/// <summary>A range of item numbers that is missing from one of this node's history streams, for example because the
/// node was offline.</summary>
/// <param name="Stream">The stream's name.</param>
/// <param name="Above">The exclusive lower bound of the missing item numbers.</param>
/// <param name="Below">The exclusive upper bound of the missing item numbers.</param>
/// <param name="Told">The nodes that have already sent everything they have for this range.</param>
public sealed record HistoryGap(string Stream, long Above, long Below, IReadOnlyList<string> Told);

/// <summary>The list of history gaps, persisted in a file next to the database. A gap stays listed until it is filled
/// or every node has been asked.</summary>
/// <param name="database">The path of the database file.</param>
internal sealed class HistoryGaps(string database)
{
    // The maximum number of gaps in the list. A flapping node can exceed it, and its gaps are then merged into larger
    // ones. As a result, peers send some items that this node already has.
    private const int MaxGaps = 50;

    private readonly Lock _gate = new();
    private IReadOnlyList<HistoryGap>? _all;

    private string FilePath => database + ".missing";

    /// <summary>All gaps, the newest last.</summary>
    /// <exception cref="IOException">The file cannot be read right now.</exception>
    public IReadOnlyList<HistoryGap> All
    {
        get
        {
            lock (_gate)
            {
                return _all ??= Read();
            }
        }
    }

    /// <summary>Adds gaps and syncs them to disk. Call this before storing later items, because afterward the gap
    /// cannot be detected again.</summary>
    /// <exception cref="IOException">The file cannot be written right now.</exception>
    public void Add(IEnumerable<HistoryGap> found)
    {
        var added = found.Where(gap => gap.Below > gap.Above + 1).ToList();
        if (added.Count > 0)
        {
            Change(all => [.. all, .. added.Where(gap => !all.Any(known => IsSame(known, gap)))]);
        }
    }

    /// <summary>Records that a node has sent everything it has for the gap.</summary>
    public void MarkAnswered(HistoryGap gap, string node) => Change(all =>
        [.. all.Select(known => IsSame(known, gap) ? known with { Told = [.. known.Told, node] } : known)]);

    /// <summary>Removes a gap because no node has more items for it.</summary>
    public void Close(HistoryGap gap) => Change(all => [.. all.Where(known => !IsSame(known, gap))]);

    /// <summary>Removes all gaps without filling them.</summary>
    public void Clear() => Change(_ => []);

    private static bool IsSame(HistoryGap one, HistoryGap other) =>
        one.Stream == other.Stream && one.Above == other.Above && one.Below == other.Below;

    private void Change(Func<IReadOnlyList<HistoryGap>, List<HistoryGap>> change)
    {
        lock (_gate)
        {
            var next = change(_all ??= Read());
            while (next.Count > MaxGaps)
            {
                var streamGaps = next.GroupBy(gap => gap.Stream).MaxBy(group => group.Count())!.ToList();
                var (first, second) = (streamGaps[0], streamGaps[1]);
                next.Remove(second);
                next[next.IndexOf(first)] = new HistoryGap(
                    first.Stream, Math.Min(first.Above, second.Above), Math.Max(first.Below, second.Below), []);
            }

            Write(next);
            _all = next;
        }
    }

    private List<HistoryGap> Read()
    {
        try
        {
            return File.Exists(FilePath)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), ItemJson.Stored.ListHistoryGap) ?? [] : [];
        }
        catch (JsonException)
        {
            // The file is corrupt. Its gaps are forgotten and stay unfilled.
            return [];
        }
    }

    private void Write(List<HistoryGap> gaps)
    {
        if (gaps.Count == 0)
        {
            File.Delete(FilePath);
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(FilePath) ?? "/");
        using (var file = new FileStream(FilePath + ".part", new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        }))
        {
            JsonSerializer.Serialize(file, gaps, ItemJson.Stored.ListHistoryGap);
            file.Flush(flushToDisk: true);
        }

        File.Move(FilePath + ".part", FilePath, overwrite: true);
    }
}
