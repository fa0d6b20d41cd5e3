using Ha.Databases.Data;
using Ha.Databases.Server;

namespace Ha.Databases;

/// <summary>The file <c>ha-synced</c>, which names the run of a replica that syncs each write before it acknowledges
/// it. Such a replica still has every acknowledged write after a power failure. It is a stored format.</summary>
internal sealed class SyncedRun(DatabaseServer server, string data)
{
    private readonly string _path = Path.Combine(data, "ha-synced");

    /// <summary>Returns the ID of the run, or empty if there is none.</summary>
    public string Read() =>
        server.Account.Impersonate(() => File.Exists(_path) ? File.ReadAllText(_path).TrimEnd() : "");

    /// <summary>Stores the ID of a run, or removes the file if it is empty. The removal needs no free space.</summary>
    public void Write(string run)
    {
        if (Read() == run || (run.Length > 0 && server.Disk().IsFull))
        {
            return;
        }

        server.Account.Impersonate(() =>
        {
            File.Delete(_path);
            DurableFile.SyncDirectory(data);
            if (run.Length > 0)
            {
                DurableFile.Write(_path, run + "\n");
            }
        });
    }
}
