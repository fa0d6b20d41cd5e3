namespace Ha.Resources.Checks;

/// <summary>The environment for check and notify scripts. Nothing is inherited from this process.</summary>
internal static class NotifyEnvironment
{
    /// <summary>The minimal environment: only PATH and LC_ALL.</summary>
    public static IReadOnlyDictionary<string, string> Minimal { get; } = new Dictionary<string,
        string>(StringComparer.Ordinal)
    {
        ["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        ["LC_ALL"] = "C.UTF-8",
    };
}
