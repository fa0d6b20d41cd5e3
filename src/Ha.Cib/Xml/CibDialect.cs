using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Xml;

/// <summary>The Pacemaker version that the written CIB XML targets.</summary>
public enum CibDialect
{
    /// <summary>Option and role names are written as they are stored in the CIB, and the XML declares Pacemaker's
    /// schema 3.10.</summary>
    AsWritten,

    /// <summary>The XML uses Pacemaker 2.1's names for options, schema 3.9, and a feature set that Pacemaker 2.1
    /// accepts.</summary>
    Pacemaker21,

    /// <summary>As <see cref="AsWritten"/>, but with the current names of roles.</summary>
    Pacemaker3,

    /// <summary>As <see cref="Pacemaker21"/>, but with the roles Master and Slave, because DRBD's fence-peer handler
    /// compares its constraint as text.</summary>
    DrbdHandler,
}

/// <summary>The Pacemaker release that HaCluster reports to resource agents. The version, the feature set and the
/// tools' output formats must all belong to the same release, because an agent checks one of them and assumes the
/// others.</summary>
public static class EmulatedPacemaker
{
    /// <summary>The version that the emulated Pacemaker tools report.</summary>
    public const string Version = "2.1.5";

    /// <summary>The CRM feature set that is passed to agents and written into the CIB that they read.</summary>
    public const string FeatureSet = "3.16.1";
}

/// <summary>Translates cluster option names between Pacemaker versions. Based on the list of cluster options of
/// Pacemaker 3.0.2.</summary>
public static class OptionNames
{
    // Pacemaker 1.1 names that 3.0 does not accept.
    private static readonly (string New, string Old)[] s_ancient =
    [
        ("transition-delay", "crmd-transition-delay"),
        ("join-integration-timeout", "crmd-integration-timeout"),
        ("join-finalization-timeout", "crmd-finalization-timeout"),
        ("cluster-delay", "transition-idle-timeout"),
    ];

    /// <summary>Returns the Pacemaker 2.1 name of a cluster option.</summary>
    public static string ToPacemaker21(string option) =>
        PropertyCatalog.Cluster.FirstOrDefault(known => known.Name == option)?.Alias ?? option;

    /// <summary>Returns the Pacemaker 3.0 name of a cluster option from any version, including 1.0, which used
    /// underscores instead of dashes.</summary>
    public static string ToPacemaker3(string option)
    {
        var dashed = option.Replace('_', '-');
        return PropertyCatalog.Cluster.FirstOrDefault(known => known.Name == dashed || known.Alias == dashed)?.Name
            ?? Array.Find(s_ancient, pair => pair.Old == dashed).New ?? option;
    }

    /// <summary>Returns the Pacemaker 2.1 spelling of a cluster option's value.</summary>
    public static string? ValueForPacemaker21(string option, string? value) =>
        option == OptionKeys.NoQuorumPolicy.Name && value == "fence" ? "suicide" : value;
}
