using Ha.InformationBase.Model;
using Ha.Postgres.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>The <c>ha:postgresql</c> agent, which runs PostgreSQL with streaming replication as a promotable clone. No
/// acknowledged transaction is lost as long as commits wait for synchronous standbys; see
/// <see cref="SyncRecord"/>.</summary>
internal sealed class PostgresAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<PostgresSettings, PostgresInstance>(facts, time, log, PostgresSettings.Metadata.Agent.Type)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = PostgresSettings.Metadata,
        Create = around => new PostgresAgent(
            around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        CheckFile = PostgresFileChecks.Check,
        InspectHost = PostgresHostInspection.Inspect,
        Workload = new("postgresql", 5432, "postgres", "postgres", PostgresWorkload.Run, PostgresWorkload.Clean),
    };

    /// <inheritdoc/>
    protected override (PostgresSettings? Settings, string Error) Read(ValueMap<string> parameters) =>
        PostgresSettings.Read(parameters);

    /// <inheritdoc/>
    protected override string UserOf(PostgresSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override ServerAccount AccountOf(PostgresInstance instance) => instance.Server.Account;

    /// <inheritdoc/>
    protected override bool TryUpdateSettings(PostgresInstance instance, PostgresSettings settings)
    {
        if (instance.Server.Settings.Data != settings.Data)
        {
            return false;
        }

        instance.Server.UpdateSettings(settings);
        return true;
    }

    /// <inheritdoc/>
    protected override PostgresInstance CreateInstance(
        PostgresSettings settings, ServerAccount account, InstanceFacts own, TimeProvider clock,
        Action<string> writeLog,
        Action ended) =>
        new(new PostgresServer(settings, account, own, clock, writeLog), ended);

    /// <inheritdoc/>
    protected override bool IsExpected(Exception failure) => PostgresServer.IsExpected(failure);
}
