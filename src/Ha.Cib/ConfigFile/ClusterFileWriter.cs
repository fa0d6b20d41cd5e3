using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Writes a configuration as HOCON that <see cref="ClusterFileReader"/> can read. The comments, HOCON
/// templates and section order of the original file are not preserved.</summary>
public static class ClusterFileWriter
{
    /// <summary>Returns the text of an equivalent cluster configuration file. Secrets are not redacted.</summary>
    public static string Write(Configuration configuration) =>
        HoconWriter.Document(ConfigurationTree.Of(configuration));
}
