using Ha.Databases;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;
using Ha.Mariadb.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;

namespace Ha.Mariadb;

/// <summary>The <c>ha:mariadb</c> agent, which runs MariaDB or MySQL with semi-synchronous replication as a promotable
/// clone. See <see cref="SyncStandbyMachine"/> for why no acknowledged transaction is lost.</summary>
internal sealed class MariadbAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<MariadbSettings, MariadbAdapter>(
        facts, time, log, MariadbSettings.Metadata, MariadbSettings.Timing)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = MariadbSettings.Metadata,
        Create = around => new MariadbAgent(around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        Parser = new(DatabaseParameters.ErrorCode, static (_, values) => MariadbSettings.Read(values).Errors),
        CheckFile = MariadbFileChecks.Check,
        InspectHost = MariadbInspection.Inspect,
        DescribeData = MariadbInspection.DescribeData,
        PackagedUnits = static values =>
            PackagedServer.UnitsOf(MariadbSettings.Read(values).Settings, new HostReader()),
        Workload = new("mariadb", 3306, "test", "root", MariadbWorkload.Run, MariadbWorkload.Clean, "MYSQL_PWD"),
    };

    /// <inheritdoc/>
    protected override (MariadbSettings? Settings, ValueList<ParameterError> Errors) Read(
        ValueMap<string> parameters) => MariadbSettings.Read(parameters);

    /// <inheritdoc/>
    protected override string UserOf(MariadbSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override bool TryUpdateSettings(MariadbAdapter adapter, MariadbSettings settings)
    {
        if (adapter.Mariadb.Settings.Data != settings.Data)
        {
            return false;
        }

        adapter.Mariadb.UpdateSettings(settings);
        return true;
    }

    /// <inheritdoc/>
    protected override MariadbAdapter CreateAdapter(MariadbSettings settings, ServerContext context) =>
        new(new MariadbServer(settings, context));
}
