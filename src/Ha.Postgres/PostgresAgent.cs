using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Postgres.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Postgres;

/// <summary>The <c>ha:postgresql</c> agent, which runs PostgreSQL with streaming replication as a promotable clone. No
/// acknowledged transaction is lost as long as commits wait for synchronous standbys; see
/// <see cref="SyncRecord"/>.</summary>
internal sealed class PostgresAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<PostgresSettings, PostgresAdapter>(
        facts, time, log, PostgresSettings.Metadata, PostgresSettings.Timing)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = PostgresSettings.Metadata,
        Create = around => new PostgresAgent(
            around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        Parser = new(DatabaseParameters.ErrorCode, static (_, values) => PostgresSettings.ErrorsOf(values)),
        CheckFile = PostgresFileChecks.Check,
        InspectHost = PostgresHostInspection.Inspect,
        DescribeData = PostgresHostInspection.DescribeData,
        PackagedUnits = static values => Task.FromResult(PostgresSettings.Read(values).Settings is { } settings
            ? PackagedServers.OfHost.UnitsOf(settings.Data, settings.ConfigFile) : []),
        Workload = new("postgresql", 5432, "postgres", "postgres", PostgresWorkload.Run, PostgresWorkload.Clean),
    };

    /// <inheritdoc/>
    protected override (PostgresSettings? Settings, ValueList<ParameterError> Errors) Read(
        ValueMap<string> parameters) => PostgresSettings.Read(parameters);

    /// <inheritdoc/>
    protected override Task<(int Code, string Reason)> Operate(
        DatabaseInstance instance, AgentRequest request, CancellationToken cancel) =>
        ((PostgresAdapter)instance.Adapter)
            .Leader.Operate(instance, request, () => base.Operate(instance, request, cancel));

    /// <inheritdoc/>
    protected override string UserOf(PostgresSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override bool TryUpdateSettings(PostgresAdapter adapter, PostgresSettings settings)
    {
        if (adapter.Postgres.Settings.Data != settings.Data)
        {
            return false;
        }

        adapter.Postgres.UpdateSettings(settings);
        return true;
    }

    /// <inheritdoc/>
    protected override PostgresAdapter CreateAdapter(PostgresSettings settings, ServerContext context) =>
        new(new PostgresServer(settings, context));
}
