using Ha.Databases;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures;

/// <summary>A procedure that works through requests to a database agent. A request is a transient node attribute, which
/// the agent removes when it is done. A restart of the node's daemon removes it too, so it is then made
/// again.</summary>
internal abstract class DatabaseProcedure(string name, string request, params string[] arguments)
    : ProcedureKind(name, arguments)
{
    private const string Daemon = "daemon";

    public sealed override ProcedureStep? Next(HealthInput input, Procedure procedure) =>
        DatabaseView.Find(input.Cib, procedure.Resource) is { } database
            ? Next(input, procedure, database) : Abort(procedure);

    public sealed override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) =>
        DatabaseView.Find(cib, procedure.Resource) is { } database && IsRequested(database, ServerOf(procedure))
            ? [RequestOf(database, ServerOf(procedure), procedure.Key) with { Value = null }] : [];

    /// <summary>Returns the change that makes the request to a node's agent.</summary>
    public CibChange.SetAttribute RequestOf(DatabaseView database, string node, string reason) =>
        new(node, database.NameOf(DatabaseNames.Request), request, IsPermanent: false, reason);

    protected abstract ProcedureStep? Next(HealthInput input, Procedure procedure, DatabaseView database);

    /// <summary>Returns the node whose server the procedure is working on.</summary>
    protected abstract string ServerOf(Procedure procedure);

    protected ProcedureStep MakeRequest(Procedure procedure, DatabaseView database, string phase) => Enter(
        procedure.With(Daemon, DaemonOf(database.Cib, ServerOf(procedure))), phase,
        RequestOf(database, ServerOf(procedure), procedure.Key));

    protected bool IsRequested(DatabaseView database, string node) =>
        database.Published(node, DatabaseNames.Request) == request;

    protected bool IsRequestLost(Procedure procedure, Cib cib) =>
        DaemonOf(cib, ServerOf(procedure)) != procedure.Value(Daemon);

    protected static bool Replicates(DatabaseView database, string node) =>
        database.Servers().Any(server => server.Node == node && server.LagSeconds is not null);

    protected static string? WhyPaused(DatabaseView database, string node) =>
        !MaintenanceRules.IsUnmanaged(database.Cib, database.Id, node) ? null
        : $"{database.Id} is in maintenance mode or unmanaged on {node}, so the cluster cannot restart or rebuild the database server on that node. End maintenance mode first.";

    // The two kinds share one request attribute.
    protected string? WhyBusy(DatabaseView database) => Procedure.Working(database.Cib.Configuration)
        .FirstOrDefault(one => one.Resource == database.Id && one.Kind != Name) is { Key: var key }
        ? $"{key} is still running. Wait for it with 'ha procedures wait {key}', or cancel it." : null;
}
