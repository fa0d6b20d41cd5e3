using Ha.InformationBase.Model;
using Ha.Mariadb.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The <c>ha:mariadb</c> agent, which runs MariaDB or MySQL with semi-synchronous replication as a promotable
/// clone. See <see cref="SyncStandbyMachine"/> for why no acknowledged transaction is lost.</summary>
internal sealed class MariadbAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<MariadbSettings, MariadbInstance>(facts, time, log, MariadbSettings.Metadata.Agent.Type)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = MariadbSettings.Metadata,
        Create = around => new MariadbAgent(around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        CheckFile = MariadbFileChecks.Check,
        InspectHost = MariadbInspection.Inspect,
        Workload = new("mariadb", 3306, "test", "root", MariadbWorkload.Run, MariadbWorkload.Clean, "MYSQL_PWD"),
    };

    /// <inheritdoc/>
    protected override (MariadbSettings? Settings, string Error) Read(ValueMap<string> parameters) =>
        MariadbSettings.Read(parameters);

    /// <inheritdoc/>
    protected override string UserOf(MariadbSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override ServerAccount AccountOf(MariadbInstance instance) => instance.Server.Account;

    /// <inheritdoc/>
    protected override bool TryUpdateSettings(MariadbInstance instance, MariadbSettings settings)
    {
        if (instance.Server.Settings.Data != settings.Data)
        {
            return false;
        }

        instance.Server.UpdateSettings(settings);
        return true;
    }

    /// <inheritdoc/>
    protected override MariadbInstance CreateInstance(
        MariadbSettings settings, ServerAccount account, InstanceFacts own, TimeProvider clock, Action<string> writeLog,
        Action ended) =>
        new(new MariadbServer(settings, account, own, clock, writeLog), ended);

    /// <inheritdoc/>
    protected override bool IsExpected(Exception failure) => MariadbServer.IsExpected(failure);
}
