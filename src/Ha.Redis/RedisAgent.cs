using Ha.Databases;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Redis.Workload;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Redis;

/// <summary>The <c>ha:redis</c> agent, which runs Redis or Valkey with replicas as a promotable clone. A write that was
/// confirmed by WAIT is not lost as long as a replica that acknowledged it survives; see
/// <see cref="RedisSyncStandbyMachine"/>.</summary>
internal sealed class RedisAgent(IClusterFacts facts, TimeProvider time, Action<string> log)
    : DatabaseAgent<RedisSettings, RedisAdapter>(facts, time, log, RedisSettings.Metadata, RedisSettings.Timing)
{
    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = RedisSettings.Metadata,
        Create = around => new RedisAgent(around.Facts, around.Time, around.Log) { ServerEnded = around.ServerEnded },
        Parser = new(DatabaseParameters.ErrorCode, static (_, values) => RedisSettings.Read(values).Errors),
        CheckFile = RedisFileChecks.Check,
        InspectHost = RedisHostInspection.Inspect,
        DescribeData = RedisHostInspection.DescribeData,
        PackagedUnits = static values => Task.FromResult(PackagedRedis.UnitsOf(RedisSettings.Read(values).Settings)),
        Workload = new("redis", 6379, "0", "default", RedisWorkload.Run, RedisWorkload.Clean, "REDISCLI_AUTH"),
    };

    /// <inheritdoc/>
    protected override (RedisSettings? Settings, ValueList<ParameterError> Errors) Read(
        ValueMap<string> parameters) => RedisSettings.Read(parameters);

    /// <inheritdoc/>
    protected override string UserOf(RedisSettings settings) => settings.User;

    /// <inheritdoc/>
    protected override bool TryUpdateSettings(RedisAdapter adapter, RedisSettings settings)
    {
        if (adapter.Redis.Settings.Data != settings.Data)
        {
            return false;
        }

        adapter.Redis.Settings = settings;
        return true;
    }

    /// <inheritdoc/>
    protected override RedisAdapter CreateAdapter(RedisSettings settings, ServerContext context) =>
        new(new RedisServer(settings, context));
}
