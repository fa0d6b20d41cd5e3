using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Ha.Daemon.Events;

/// <summary>A small JSON file in the state directory. Errors are logged and not thrown, because the daemon must keep
/// sending alerts when its disk is full.</summary>
/// <remarks><c>description</c> tells the reader of a warning what the file holds.</remarks>
internal sealed class StateFile<T>(string path, JsonTypeInfo<T> type, Action<string> warn, string description)
    where T : class, new()
{
    private readonly Lock _gate = new();
    private bool _isClosed;

    /// <summary>Waits for a write in progress, and ignores later ones. They could overwrite a successor's
    /// file.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    /// <summary>Returns the content, or an empty value if the file is missing or unreadable.</summary>
    public T Load()
    {
        try
        {
            return (File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), type) : null) ?? new T();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            warn($"Ignoring {path}, which cannot be read: {(e is JsonException ? "the file is damaged" : e.Message.TrimEnd('.'))}. The ha daemon continues without the saved {description}.");
            return new T();
        }
    }

    /// <summary>Replaces the file atomically. The content is fetched under the file's lock, so the last write always
    /// has the latest content.</summary>
    public void Save(Func<T> content)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            try
            {
                using (var file = new FileStream($"{path}.new", FileMode.Create))
                {
                    JsonSerializer.Serialize(file, content(), type);
                    file.Flush(flushToDisk: true);
                }

                File.Move($"{path}.new", path, overwrite: true);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                warn($"Cannot write {path}: {e.Message.TrimEnd('.')}. The ha daemon keeps running, but a restart of the daemon would lose the unsaved {description}.");
            }
        }
    }
}
