namespace Ha.InformationBase.Model;

/// <summary>The names by which the cluster knows DRBD.</summary>
public static class DrbdNames
{
    /// <summary>The type of the OCF agent.</summary>
    public const string Agent = "drbd";

    /// <summary>Begins the ID of the constraint with which DRBD's fence-peer handler keeps an outdated copy from being
    /// promoted.</summary>
    public const string BanPrefix = "drbd-fence-by-handler";

    /// <summary>Begins the transient attribute of a node whose content a new volume starts with.</summary>
    public const string FirstPrefix = "#drbd-first-";
}
