namespace Ha.Actors.Replication;

/// <summary>A SQLite file that root alone reads: configurations are in it, with the passwords that people wrote into
/// them. Ha.History has this file, too.</summary>
internal static class DatabaseFile
{
    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>What stands behind the names of the file and its companions.</summary>
    public static IReadOnlyList<string> Suffixes { get; } = ["", "-wal", "-shm"];

    /// <summary>Makes the file where there is none, and takes it away from others. Its companions get its mode.
    /// </summary>
    public static void CloseToOthers(string path)
    {
        if (!File.Exists(path))
        {
            new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = Own,
            }).Dispose();
        }

        foreach (var file in Suffixes.Select(suffix => path + suffix).Where(File.Exists))
        {
            File.SetUnixFileMode(file, Own);
        }
    }
}
