using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Server;

namespace Ha.Databases.Promotion;

/// <summary>The file <c>ha-branch</c> in a data directory, which has the ID of the branch that a promotion of this data
/// began; see <see cref="BranchRules"/>. Its contents are a stored format.</summary>
internal sealed class BranchFile(IDatabaseAdapter adapter)
{
    private readonly DatabaseServer _server = adapter.Server;

    // Empty for no branch. Monitors read it without the server lock.
    private volatile string _text = "";

    /// <summary>See <see cref="ClusterView.HasUnlistedBranch"/>.</summary>
    public bool IsUnlisted => long.TryParse(_text, CultureInfo.InvariantCulture, out var id)
        && !BranchRules.IsListed(_server.Facts.Option(DatabaseNames.Branches), id);

    private string FilePath => Path.Combine(adapter.DataDirectories[0], "ha-branch");

    /// <summary>Reads the file, because the administrator may have replaced the data. A branch from before the first
    /// promotion belongs to another cluster, and is forgotten.</summary>
    public void Load()
    {
        _text = _server.Account.Impersonate(() => File.Exists(FilePath) ? File.ReadAllText(FilePath) : "");
        if (_text.Length > 0 && _server.Facts.Record is null)
        {
            Clear();
        }
    }

    /// <summary>Prepares the data for its promotion. Returns an error message, or empty on success.</summary>
    public async Task<string> BeforePromotion(ClusterView cluster, CancellationToken cancel)
    {
        if (!BranchRules.Begins(cluster))
        {
            // This data becomes the database, whatever its past.
            if (cluster.HasUnlistedBranch)
            {
                Clear();
            }

            return "";
        }

        var id = _server.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var error = await _server.Facts.UpdateOption(
            DatabaseNames.Branches, list => BranchRules.With(list, id), cancel);
        if (error.Length == 0)
        {
            var text = $"{BranchRules.TextOf(id)}\n";
            _server.Account.Impersonate(() => DurableFile.Write(FilePath, text));
            _text = text;
        }

        return error;
    }

    /// <summary>Removes the file. A copy or a rewind can have brought the one of its source.</summary>
    public void Clear()
    {
        _server.Account.Impersonate(() =>
        {
            if (File.Exists(FilePath))
            {
                File.Delete(FilePath);
                DurableFile.SyncDirectory(Path.GetDirectoryName(FilePath)!);
            }
        });
        _text = "";
    }
}
