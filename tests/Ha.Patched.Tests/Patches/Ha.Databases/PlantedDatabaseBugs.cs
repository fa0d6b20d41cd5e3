namespace Ha.Databases;

/// <summary>Removes one of the rules of <see cref="DatabaseMachine"/>, for tests.</summary>
public static class PlantedDatabaseBugs
{
    /// <summary>The name of the rule that is removed on this thread; null for none.</summary>
    [field: ThreadStatic]
    public static string? Removed { get; set; }
}
