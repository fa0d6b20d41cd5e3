using System.Globalization;
using System.Net.Security;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux.Distributions;

namespace Ha.Redis;

/// <summary>Read-only checks of a host before its Redis server is started: its configuration file, systemd units that
/// would also start the server, and whether the other nodes' servers accept the password.</summary>
public static class RedisHostInspection
{
    /// <summary>Diagnostic code: the server binary or its account does not exist.</summary>
    public const string NoServer = "HA2172";

    /// <summary>Diagnostic code: Sentinel is enabled.</summary>
    public const string OtherStarter = "HA2173";

    /// <summary>Diagnostic code: a server setting prevents connections from other nodes or prevents
    /// replication.</summary>
    public const string WrongSetting = "HA2174";

    /// <summary>Diagnostic code: another node's server rejects the configured password.</summary>
    public const string OtherPassword = "HA2176";

    /// <summary>Diagnostic code: the configuration names a different data directory than the resource.</summary>
    public const string OtherDirectory = "HA2177";

    private const string RewrittenText =
        "CONFIG REWRITE has saved the agent's settings in the Redis configuration file, including the replicas' logins. "
        + "If this server is started by hand, replicas could log in to it and replace their data with this server's outdated copy";

    private const string RewrittenLines = "the lines that begin with 'user ha-', 'replicaof', 'masteruser' and 'min-replicas-to-write'";

    private static readonly string[] s_loopback = ["127.0.0.1", "::1", "localhost"];

    /// <summary>Runs all checks and returns the problems found.</summary>
    /// <param name="parameters">The resource's parameters, with secrets resolved.</param>
    /// <param name="nodes">The names and addresses of the nodes.</param>
    public static async Task<ValueList<HostFinding>> Inspect(
        ValueMap<string> parameters, IReadOnlyList<(string Node, string Address)> nodes, CancellationToken cancel)
    {
        var (settings, _) = RedisSettings.Read(parameters);
        if (settings is null)
        {
            return [];
        }

        var (account, error) = ServerAccount.Find(settings.User);
        if (account is null || !File.Exists(settings.Program))
        {
            return
            [
                new HostFinding(
                    NoServer, account is null ? error : $"{settings.Program} does not exist",
                    $"{PackagedRedis.Install(Distribution.Host)} on this host, or set the resource parameters 'program' and 'user' to the server's binary and account"),
            ];
        }

        var findings = new List<HostFinding>();
        findings.AddRange(CheckUnits(settings));
        var path = settings.ConfigFile;
        try
        {
            if (!StatWithTimeout.Try(path, () => File.Exists(path), out _))
            {
                return [.. findings, new HostFinding(WrongSetting, $"{path} {StatWithTimeout.NoAnswer}", "")];
            }

            var config = account.Impersonate(() => RedisConfig.Read(path, RedisConfig.LinesOf));
            findings.AddRange(Settings(settings, config));
            findings.AddRange(HostFinding.OfPort(config.Value(settings.UsesTls ? "tls-port" : "port"), settings.Port));
            if (OtherDataDirectory(settings, config, account) is { Length: > 0 } other)
            {
                findings.Add(new HostFinding(OtherDirectory, other, ""));
            }

            if (new RedisDataDirectory(settings.Data, account).ExternalData(config) is { Length: > 0 } external)
            {
                findings.Add(new HostFinding(WrongSetting, external, ""));
            }

            var tls = settings.UsesTls ? RedisTls.OptionsOf(config, account) : null;
            var answers = await Task.WhenAll(nodes.Select(node => CheckLogin(settings, tls, node, cancel)));
            findings.AddRange(answers.OfType<HostFinding>());
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            findings.Add(new HostFinding(WrongSetting, SafeText.Of(e.Message), $"correct {path}, or set the resource parameter 'config' to the path of the Redis configuration file"));
        }

        return [.. findings];
    }

    /// <summary>Describes what the cluster will do with data that it has not managed yet; empty for managed
    /// data.</summary>
    public static string DescribeData(ValueMap<string> parameters)
    {
        if (RedisSettings.Read(parameters).Settings is not { } settings
            || ServerAccount.Find(settings.User).Account is not { } account)
        {
            return "";
        }

        var config = account.Impersonate(() => RedisConfig.Read(settings.ConfigFile, RedisConfig.LinesOf));
        var files = new RedisDataDirectory(settings.Data, account);
        return files.Marker is not null ? "" : files.DataFiles(config) is [_, ..] names
            ? DataPlans.Filled(settings.Data, $"{string.Join(" and ", names)} (a database without keys counts as no data)")
            : IsRunning(settings, account) ? DataPlans.Filled(settings.Data, "no RDB snapshot yet, but the running Redis server may have keys in memory, which count as this node's data")
            : DataPlans.Empty(settings.Data);
    }

    private static bool IsRunning(RedisSettings settings, ServerAccount account)
    {
        using var process = new ServerProcess(settings.Data, account, RedisServer.ProcessNames);
        return process.Find();
    }

    /// <summary>Returns the problems in a Redis configuration.</summary>
    public static IEnumerable<HostFinding> Settings(RedisSettings settings, RedisConfig config)
    {
        HostFinding Wrong(string text, string fix) => new(WrongSetting, $"{settings.ConfigFile}: {text}", fix);
        if (config.All("bind").LastOrDefault() is { } bound && bound.All(word => s_loopback.Contains(word.TrimStart('-'))))
        {
            yield return Wrong($"bind is set to '{string.Join(' ', bound)}', which keeps the other nodes from connecting to this Redis server", "set 'bind * -::*' in the Redis configuration file");
        }

        // With ACL users, only a login shows whether the password is right.
        var hasUsers = config.Value("aclfile").Length > 0 || config.All("user").Any(words => words[0] == settings.AclUser);
        var password = config.Value("requirepass");
        if (!hasUsers && password.Length == 0 && config.Value("protected-mode", "yes") == "yes")
        {
            yield return Wrong("without a password, the server refuses connections from other hosts", "set requirepass in the Redis configuration file, and the resource parameter 'password' to the same value");
        }

        if (!hasUsers && password != (settings.Password ?? ""))
        {
            yield return Wrong("requirepass differs from the resource parameter 'password'", "set requirepass and the resource parameter 'password' to the same value");
        }

        if (config.Value("cluster-enabled", "no") == "yes")
        {
            yield return Wrong("cluster-enabled is not supported, because Redis Cluster would choose the primary instead of ha", "remove cluster-enabled from the Redis configuration file");
        }

        if (RenamedCommands(config) is { Length: > 0 } renamed)
        {
            yield return Wrong(renamed, "");
        }

        if (IsRewritten(config))
        {
            yield return Wrong(RewrittenText, $"remove {RewrittenLines}");
        }
    }

    /// <summary>Returns an error message if the configuration renames commands that the agent needs, otherwise
    /// empty.</summary>
    internal static string RenamedCommands(RedisConfig config) => config.RenamedCommands is [_, ..] names
        ? $"rename-command hides {string.Join(", ", names)}, which the agent needs. Remove the rename-command lines from the Redis configuration file, and restrict clients with Redis ACL rules instead" : "";

    /// <summary>Returns a warning if the configuration has data in another directory than the resource, otherwise
    /// empty.</summary>
    internal static string OtherDataDirectory(RedisSettings settings, RedisConfig config, ServerAccount account) =>
        config.Value("dir") is ['/', ..] other && FileStatus.Of(other) is { } found
        && FileStatus.Of(settings.Data)?.IsSameAs(found) != true
        && new RedisDataDirectory(other, account).DataFiles(config).Count > 0
            ? $"the Redis configuration file sets the data directory to {SafeText.Of(other)}, but the resource uses {settings.Data}. Set the resource parameter 'datadir' to {SafeText.Of(other)}"
            : "";

    /// <summary>Returns a warning if the configuration file has settings of the agent, otherwise empty.</summary>
    internal static string Rewritten(RedisSettings settings, RedisConfig config) =>
        IsRewritten(config) ? $"{RewrittenText}. In {settings.ConfigFile}, remove {RewrittenLines}" : "";

    /// <summary>Returns a warning if a server that starts with these files would reject the agent's password, otherwise
    /// empty.</summary>
    /// <param name="read">Returns the lines of the ACL file.</param>
    internal static string OutdatedPassword(
        RedisSettings settings, RedisConfig config, Func<string, IEnumerable<string>> read)
    {
        var (password, required) = (settings.Password ?? "", config.Value("requirepass"));
        var file = config.Value("aclfile") is [_, ..] acl ? Path.Combine(settings.Data, acl) : null;
        var users = file is null ? config.All("user") : read(file).Select(line => line.Trim().Split(' ')[1..]);
        var isAccepted = users.LastOrDefault(words => words.FirstOrDefault() == settings.AclUser) is { } rules
            ? rules.Intersect(["nopass", $">{password}", RedisServer.HashOf(password)]).Any()
            : file is not null || settings.AclUser != "default" || required.Length == 0 || required == password;
        return isAccepted ? ""
            : $"the password in {file ?? settings.ConfigFile} differs from the resource parameter 'password', so the server would reject the agent after its next start. Set both to the same value";
    }

    private static bool IsRewritten(RedisConfig config) =>
        config.All("user").Any(words => words[0].StartsWith(RedisServer.UserOf(""), StringComparison.Ordinal))
        || config.Value("min-replicas-to-write") == RedisServer.BlockWritesCommand[^1];

    private static HostFinding[] CheckUnits(RedisSettings settings) =>
        $"{settings.Kind}-sentinel.service" is var unit && File.Exists($"/etc/systemd/system/multi-user.target.wants/{unit}")
            ? [new(OtherStarter, $"systemd starts {unit} at boot, and Sentinel could then promote a server outside the cluster's control", $"run 'systemctl disable --now {unit}'")]
            : [];

    private static async Task<HostFinding?> CheckLogin(
        RedisSettings settings, SslClientAuthenticationOptions? tls, (string Node, string Address) node,
        CancellationToken cancel)
    {
        try
        {
            using var session = await RedisSession.Open(
                node.Address, settings.Port, settings.Password, RedisServer.QuickTimeout, TimeProvider.System, cancel,
                settings.AclUser, tls);
            return await session.Send(RedisServer.QuickTimeout, cancel, "ping") is RespReply.Error refusal
                ? new HostFinding(OtherPassword, $"the server on {node.Node} rejects the agent's login: {SafeText.Of(refusal.Reason)}", "set the same Redis password on all nodes")
                : null;
        }
        catch (IOException e) when (e.Message.StartsWith(RedisSession.LoginRefused, StringComparison.Ordinal))
        {
            return new HostFinding(
                OtherPassword,
                string.Create(CultureInfo.InvariantCulture, $"the resource agent cannot log in to Redis on {node.Node}, port {settings.Port}: {e.Message}"), "set the same Redis password on all nodes");
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            // An unreachable server is not a finding, because most servers run only after the cluster has started them.
            return null;
        }
    }
}
