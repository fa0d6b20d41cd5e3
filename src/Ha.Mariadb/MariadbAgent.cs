using Ha.InformationBase.Model;
using Ha.Mariadb.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The <c>ha:mariadb</c> agent, which runs MariaDB or MySQL with semi-synchronous replication as a promotable
/// clone. See <see cref="VoterMachine"/> for why no acknowledged transaction is lost.</summary>
internal sealed class MariadbAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<MariadbSettings, MariadbInstance>(facts, time, log, MariadbSettings.Metadata.Agent.Type)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = MariadbSettings.Metadata,
        Make = around => new MariadbAgent(around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        CheckFile = MariadbFileChecks.Check,
        InspectHost = MariadbInspection.Of,
        Workload = new("mariadb", 3306, "test", "root", MariadbWorkload.Run, MariadbWorkload.Clean, "MYSQL_PWD"),
    };

    /// <inheritdoc/>
    protected override (MariadbSettings? Settings, string Error) Read(ValueMap<string> parameters) =>
        MariadbSettings.Read(parameters);

    /// <inheritdoc/>
    protected override string UserOf(MariadbSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override ServerAccount AccountOf(MariadbInstance instance) => instance.Scene.Account;

    /// <inheritdoc/>
    protected override bool TryTake(MariadbInstance instance, MariadbSettings settings)
    {
        if (instance.Scene.Settings.Data != settings.Data)
        {
            return false;
        }

        instance.Scene.Take(settings);
        return true;
    }

    /// <inheritdoc/>
    protected override MariadbInstance Make(
        MariadbSettings settings, ServerAccount account, InstanceFacts own, TimeProvider clock, Action<string> tell,
        Action ended) =>
        new(new MariadbScene(settings, account, own, clock, tell), ended);

    /// <inheritdoc/>
    protected override bool IsExpected(Exception failure) => MariadbScene.IsExpected(failure);
}
