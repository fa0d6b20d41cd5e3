namespace Ha.Daemon.Hosting;

/// <summary>The paths of Pacemaker's own files on this host, and of the record of a takeover.</summary>
internal static class PacemakerFiles
{
    /// <summary>The directory to which the package ha-pacemaker-tools diverts Pacemaker's tools.</summary>
    public const string Originals = "/usr/lib/ha-pacemaker-tools/originals";

    public const string CibDirectory = "/var/lib/pacemaker/cib";
    public const string CibFile = CibDirectory + "/cib.xml";

    public static string PathOf(string tool) =>
        File.Exists($"{Originals}/{tool}") ? $"{Originals}/{tool}" : $"/usr/sbin/{tool}";

    public static string TakeoverRecordIn(string stateDirectory) => Path.Combine(stateDirectory, "takeover.json");
}
