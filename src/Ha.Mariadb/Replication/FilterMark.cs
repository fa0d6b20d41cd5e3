using Ha.Databases.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>The empty file <c>ha-filtered</c>, which marks data that has replicated with a filter. Removing the filter
/// does not bring the skipped transactions back. The file is a stored format.</summary>
internal sealed class FilterMark(MariadbServer server)
{
    /// <summary>True if the data may lack transactions that its GTID position includes.</summary>
    public bool HasSkipped { get; private set; }

    private string FilePath => Path.Combine(server.Settings.Data, "ha-filtered");

    /// <summary>Marks the data if a replica has a filter now.</summary>
    public void Observe(MariadbStatus status) => server.Account.Impersonate(() =>
    {
        HasSkipped = File.Exists(FilePath);
        if (!HasSkipped && status.Source is { Filters.Length: > 0 })
        {
            HasSkipped = true;
            DurableFile.Write(FilePath, "");
        }
    });

    /// <summary>Removes the mark, because the data was replaced or has become the primary's.</summary>
    public void Clear()
    {
        server.Account.Impersonate(() => File.Delete(FilePath));
        HasSkipped = false;
    }
}
