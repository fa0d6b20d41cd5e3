using System.Text.Json;

namespace Ha.History;

/// <summary>A local file that caches the last item number written to a database server for each stream. With it, a
/// daemon that starts while the server is down still knows which items are new.</summary>
/// <param name="database">The base path of the file; null if the database is a local file, which needs no
/// cache.</param>
internal sealed class LastNumberCache(string? database)
{
    private string FilePath => database + ".last";

    /// <summary>Returns the last item number of a stream; null if none is recorded.</summary>
    public long? Find(string stream)
    {
        if (database is null || !File.Exists(FilePath))
        {
            return null;
        }

        try
        {
            var all = JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), ItemJson.Stored.DictionaryStringInt64);
            return all is not null && all.TryGetValue(stream, out var last) ? last : null;
        }
        catch (JsonException)
        {
            // The file is truncated or corrupt. The caller falls back to the database.
            return null;
        }
    }

    /// <summary>Stores the last item number of each stream.</summary>
    /// <exception cref="IOException">The file cannot be written right now.</exception>
    public void Set(Dictionary<string, long> last)
    {
        if (database is not null)
        {
            File.WriteAllBytes(
                FilePath, JsonSerializer.SerializeToUtf8Bytes(last, ItemJson.Stored.DictionaryStringInt64));
        }
    }
}
