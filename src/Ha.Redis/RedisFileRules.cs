namespace Ha.Redis;

/// <summary>A kind of file in which Redis saves its data. The names are a stored format.</summary>
public enum RedisFile
{
    /// <summary>Not known.</summary>
    Unknown,

    /// <summary>The append-only file.</summary>
    Aof,

    /// <summary>The snapshot.</summary>
    Rdb,
}

/// <summary>Decides which file a server loads. Redis chooses by <c>appendonly</c> alone. After that option was changed,
/// or a file was lost, it would load outdated data or none, and would not report it.</summary>
public static class RedisFileRules
{
    /// <summary>Returns whether the server must start with the append-only file, and whether the data that it then
    /// loads is older than what it last had.</summary>
    /// <param name="latest">The file that had the latest data.</param>
    /// <param name="isAppendOnly">True if the configuration enables the append-only file.</param>
    public static (bool LoadsAof, bool IsOutdated) AtStart(
        RedisFile latest, bool isAppendOnly, bool hasAof, bool hasSnapshot) => latest switch
        {
            RedisFile.Aof when hasAof => (true, false),
            RedisFile.Rdb when hasSnapshot => (false, false),
            _ => (isAppendOnly && (hasAof || !hasSnapshot), latest != RedisFile.Unknown),
        };
}
