namespace Ha.Actors.Replication;

/// <summary>Restricts a SQLite file to its owner (root), because it holds configurations that may contain passwords.
/// Ha.History compiles this source file too.</summary>
internal static class DatabaseFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The file name suffixes of a database and its WAL and shared-memory files.</summary>
    public static IReadOnlyList<string> Suffixes { get; } = ["", "-wal", "-shm"];

    /// <summary>Creates the database file if it is missing, and sets mode 0600 on it and on its WAL and shared-memory
    /// files.</summary>
    public static void RestrictToOwner(string path)
    {
        if (!File.Exists(path))
        {
            new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = OwnerOnly,
            }).Dispose();
        }

        foreach (var file in Suffixes.Select(suffix => path + suffix).Where(File.Exists))
        {
            File.SetUnixFileMode(file, OwnerOnly);
        }
    }
}
