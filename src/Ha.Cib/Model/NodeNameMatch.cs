namespace Ha.InformationBase.Model;

/// <summary>Matches node names without regard to case, as Pacemaker does.</summary>
public static class NodeNameMatch
{
    /// <summary>Returns the known name that a reference means, preferring an exact match; null if there is
    /// none.</summary>
    public static string? Find(IEnumerable<string> known, string name) => known
        .Where(candidate => string.Equals(candidate, name, StringComparison.OrdinalIgnoreCase))
        .OrderBy(candidate => candidate != name).FirstOrDefault();
}
