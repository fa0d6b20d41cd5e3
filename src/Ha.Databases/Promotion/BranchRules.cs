using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Databases.Promotion;

/// <summary>Decides what follows for a database when half of the cluster starts without the other half, and so cannot
/// know what that half has done meanwhile.</summary>
/// <remarks>
/// <para>The record is outdated, unless this half has the last primary and has seen the other half go down. That half
/// has then found its own record outdated, and has promoted a server only if an administrator accepted the loss.
/// Waiting for that rare case would turn every reboot of the last host into an outage.</para>
/// <para>A promotion on an outdated record begins a branch, whose ID is stored in the data directory and in a cluster
/// option. When the halves meet, one log is discarded. Data of a branch that the remaining log lacks is held. Positions
/// could not reveal it, because both halves give their next timeline the same number.</para>
/// </remarks>
public static class BranchRules
{
    // Data of an older branch is held, which is safe.
    private const int MaxListed = 16;

    /// <summary>True if a record must be marked as <see cref="ClusterView.MayBeOutdated"/>. An earlier mark stays in
    /// any case.</summary>
    /// <param name="members">The nodes that have started without the others.</param>
    /// <param name="wereOthersDown">True if the members' log already showed the others as fenced or shut down, and
    /// those have too few votes to start by themselves.</param>
    public static bool IsOutdated(SyncRecord record, ValueList<string> members, bool wereOthersDown) =>
        !wereOthersDown || !members.Contains(record.Primary);

    /// <summary>True if a promotion in this state begins a branch.</summary>
    public static bool Begins(ClusterView cluster) =>
        cluster.MayBeOutdated && !cluster.Nodes.All(cluster.Members.Contains);

    /// <summary>Adds a branch to the value of the option <see cref="DatabaseNames.Branches"/>.</summary>
    public static string With(string list, long branch) =>
        string.Join(' ', Entries(list).Append(TextOf(branch)).TakeLast(MaxListed));

    /// <summary>True if the value of that option has a branch.</summary>
    public static bool IsListed(string list, long branch) => Entries(list).Contains(TextOf(branch));

    /// <summary>Formats the ID of a branch.</summary>
    public static string TextOf(long branch) => branch.ToString(CultureInfo.InvariantCulture);

    private static string[] Entries(string list) => list.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
