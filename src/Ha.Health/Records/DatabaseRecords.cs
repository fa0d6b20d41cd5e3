using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Records;

/// <summary>What a new configuration does to the cluster options in which a database agent keeps the history of its
/// data. Pure functions.</summary>
/// <remarks>They follow a rename only while the database is stopped. A running primary could change them after they
/// were copied, and an outdated sync record would let a replica be promoted that lacks commits. A removed database
/// keeps them, because a rollback needs them.</remarks>
internal static class DatabaseRecords
{
    /// <summary>The options beside the sync record.</summary>
    public static IReadOnlyList<string> Words { get; } =
    [
        DatabaseNames.Stopped, DatabaseNames.Unchecked, DatabaseNames.Origin, DatabaseNames.LossyEra,
        DatabaseNames.Outdated, DatabaseNames.Databases, "events", DatabaseNames.Settings, DatabaseNames.Slots,
        DatabaseNames.Site, DatabaseNames.Leader, DatabaseNames.Absent, DatabaseNames.Tables, DatabaseNames.Parameters,
        DatabaseNames.Connected, DatabaseNames.Branches, DatabaseNames.UnloggedEra,
    ];

    /// <summary>Returns the changes that must precede the configuration.</summary>
    public static IEnumerable<CibChange> Copies(Cib cib, Configuration next) =>
        from pair in Renamed(cib, next)
        where IsStopped(pair.Old)
        from word in Words.Concat([DatabaseNames.AcceptLoss, DatabaseNames.Record])
        where OptionOf(cib, pair.Old, word) != OptionOf(cib, pair.New, word)
        select new CibChange.SetProperty(pair.New.NameOf(word), OptionOf(cib, pair.Old, word), "");

    /// <summary>Returns the changes that must precede the return of a removed database. Its last primary may have run
    /// without the cluster, and waited for no replica.</summary>
    public static IEnumerable<CibChange> Withdrawals(Cib cib, Configuration next) =>
        from added in Returning(cib, next)
        select new CibChange.SetProperty(
            added.Database.NameOf(DatabaseNames.Record), added.Record.WithoutStandbys().Text, "");

    /// <summary>Returns the changes that let the next start use the configured parameters, for the databases that an
    /// administrator has stopped; see <see cref="ParameterRules"/>.</summary>
    public static IEnumerable<CibChange> Releases(Cib cib) =>
        from database in DatabaseView.All(cib)
        where database.PendingParameters.Count > 0 && IsStopped(database)
        where cib.Configuration.Resources.Where(top => top.Id == database.CloneId).SelectMany(ResourceTree.Of).Any(
            one => "Stopped".Equals(one.Meta.EffectiveValue("target-role"), StringComparison.OrdinalIgnoreCase))
        select new CibChange.SetProperty(database.NameOf(DatabaseNames.Parameters), null, "");

    /// <summary>Returns why a running database cannot be renamed or adopted, or null.</summary>
    public static string? Refusal(Cib cib, CibChange change)
    {
        if (change is not CibChange.SetConfiguration set)
        {
            return null;
        }

        var offline = Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name)
            .FirstOrDefault(node => cib.Status.Find(node)?.IsProcessUp != true);
        if (offline is not null && AgentHandover.Pending(CibChanges.Apply(cib, set).Cib).Any())
        {
            return $"A built-in agent can adopt a running database only if all nodes can compare their data, but {offline} is offline. Start ha there, and repeat this change.";
        }

        return Renamed(cib, set.Configuration).Where(pair => !IsStopped(pair.Old)).Select(pair =>
            $"The database {pair.Old.Id} must be stopped before it is renamed to {pair.New.Id}, so that the cluster keeps its record of which servers have all commits. "
            + $"Run 'ha stop {pair.Old.CloneId} --wait', repeat this change, and run 'ha start {pair.New.CloneId}'.").FirstOrDefault();
    }

    /// <summary>Returns a warning for each database that finds the records of a removed one, and for each removed one
    /// whose replicas could become primaries.</summary>
    public static IEnumerable<string> Warnings(Cib cib, Configuration next) => Returning(cib, next)
        .Select(added => added.Database.Id)
        .Select(id => $"An earlier database was also named {id}, and the cluster expects its data. If this one has other data, choose its primary with 'ha db adopt {id} NODE'.")
        .Concat(
            from old in OnlyIn(cib, cib with { Configuration = next })
            where old is { Record: not null, Type: not "postgresql" } && Renamed(cib, next).All(pair => pair.Old.Id != old.Id)
            select $"The last primary of {old.Id} is on {old.Record!.Primary}. On the other nodes, its packaged systemd unit would start a second primary, so disable it there.");

    private static IEnumerable<(DatabaseView Database, SyncRecord Record)> Returning(Cib cib, Configuration next) =>
        from added in OnlyIn(cib with { Configuration = next }, cib)
        let record = SyncRecord.TryParse(OptionOf(cib, added, DatabaseNames.Record), out var parsed) ? parsed : null
        where record is not null && Renamed(cib, next).All(pair => pair.New.Id != added.Id)
        select (added, record);

    // The parameters name the data, so equal ones mean the same database.
    private static IEnumerable<(DatabaseView Old, DatabaseView New)> Renamed(Cib cib, Configuration next) =>
        OnlyIn(cib, cib with { Configuration = next }).Where(old => old.Record is not null)
            .Join(OnlyIn(cib with { Configuration = next }, cib), IdentityOf, IdentityOf, (old, added) => (old, added));

    private static IEnumerable<DatabaseView> OnlyIn(Cib one, Cib other) =>
        DatabaseView.All(one).ExceptBy(DatabaseView.All(other).Select(view => view.Id), view => view.Id);

    private static string IdentityOf(DatabaseView database) => string.Join('\n', database.Parameters
        .SelectMany(set => set.Values).Select(pair => $"{pair.Name}={pair.Value}").Order(StringComparer.Ordinal)
        .Prepend(database.Type));

    private static bool IsStopped(DatabaseView database) => database.Cib.Status.Nodes.All(node =>
        node.History.Where(history => InstanceId.ResourceOf(history.ResourceId) == database.Id).ToList() is [_, ..] all
            ? all.TrueForAll(history => ActivityChecks.Of(history) == Activity.Stopped)
            : node.Name != database.Record?.Primary || node.Expected != "member");

    private static string? OptionOf(Cib cib, DatabaseView database, string word) =>
        cib.Configuration.Property(database.NameOf(word));
}
