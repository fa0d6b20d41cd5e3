using System.Globalization;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>Applies the <see cref="BranchRules"/> to an epoch that has started without proof that its log is the latest
/// one. Pure functions.</summary>
internal static class OutdatedRecordRules
{
    /// <summary>Returns the CIB just before the last start of an epoch among some changes, or null if they have none.
    /// That start itself shows the confirmed nodes as down.</summary>
    public static Cib? BeforeEpoch(Cib cib, IReadOnlyList<CibChange> changes) =>
        changes.ToList().FindLastIndex(change => change is CibChange.StartEpoch) is >= 0 and var count
            ? changes.Take(count).Aggregate(cib, (state, change) => CibChanges.Apply(state, change).Cib) : null;

    /// <summary>Returns the changes that mark the databases' records as outdated.</summary>
    /// <param name="before">The CIB just before the start of the epoch; null if it is unknown.</param>
    public static IEnumerable<CibChange.SetProperty> Marks(Cib? before, Cib cib, ValueList<string> members)
    {
        var voters = cib.Configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 })
            .ToLookup(node => members.Contains(node.Name));
        var wereOthersDown = voters[false].Sum(node => node.Votes) <= voters[true].Sum(node => node.Votes)
            && voters[false].All(node => before?.Status.Find(node.Name) is { Expected: "down", Join: "down" });
        return
            from database in DatabaseView.All(cib)
            let current = database.Record
            where current is not null && BranchRules.IsOutdated(current, members, wereOthersDown)
            select new CibChange.SetProperty(
                database.NameOf(DatabaseNames.Outdated), current.Serial.ToString(CultureInfo.InvariantCulture), "");
    }
}
