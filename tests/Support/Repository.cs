namespace Ha.Testing;

/// <summary>Paths in the checkout that the tests were built from.</summary>
internal static class Repository
{
    public static string Root { get; } = FindRoot();

    /// <summary>The ha executable that lab hosts run. The lab's scripts read HA_PROGRAM too.</summary>
    public static string LabProgram =>
        Path.Combine(Environment.GetEnvironmentVariable("HA_PROGRAM") ?? Path.Combine(Root, "artifacts/ha"), "ha");

    // Empty where only the compiled tests exist, as in the container of RealSystemdTests.
    private static string FindRoot()
    {
        var directory = AppContext.BaseDirectory;
        while (directory is not null && !File.Exists(Path.Combine(directory, "HaCluster.sln")))
        {
            directory = Path.GetDirectoryName(directory);
        }

        return directory ?? "";
    }
}
