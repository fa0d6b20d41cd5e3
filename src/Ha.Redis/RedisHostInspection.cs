using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Read-only checks of a host before its Redis server is started: its configuration file, systemd units that
/// would also start the server, and whether the other nodes' servers accept the password.</summary>
public static class RedisHostInspection
{
    /// <summary>Diagnostic code: the server binary or its account does not exist.</summary>
    public const string NoServer = "HA2172";

    /// <summary>Diagnostic code: an enabled systemd unit would also start the server.</summary>
    public const string OtherStarter = "HA2173";

    /// <summary>Diagnostic code: a server setting prevents connections from other nodes or prevents
    /// replication.</summary>
    public const string WrongSetting = "HA2174";

    /// <summary>Diagnostic code: <c>appendonly</c> is off, so writes since the last snapshot are lost if all hosts lose
    /// power.</summary>
    public const string NotPersistent = "HA2175";

    /// <summary>Diagnostic code: another node's server rejects the configured password.</summary>
    public const string OtherPassword = "HA2176";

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
                    "install redis-server or valkey-server on this host, or set program and user"),
            ];
        }

        var findings = new List<HostFinding>();
        findings.AddRange(CheckUnits(settings));
        var path = settings.ConfigFile;
        try
        {
            findings.AddRange(StatWithTimeout.Try(path, () => File.ReadAllLines(path), out var lines)
                ? Settings(settings, lines) : [new HostFinding(WrongSetting, $"{path} {StatWithTimeout.NoAnswer}", "")]);
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            findings.Add(new HostFinding(WrongSetting, SafeText.Of(e.Message), "set config"));
        }

        var answers = await Task.WhenAll(nodes.Select(node => CheckLogin(settings, node, cancel)));
        return [.. findings, .. answers.OfType<HostFinding>()];
    }

    /// <summary>Returns the problems in a Redis configuration file.</summary>
    /// <param name="lines">The lines of the file. If a directive appears more than once, the last one wins.</param>
    public static IEnumerable<HostFinding> Settings(RedisSettings settings, IEnumerable<string> lines)
    {
        var values = new Dictionary<string, string[]>(StringComparer.OrdinalIgnoreCase);
        foreach (var words in lines.Select(line => line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length > 1 && !words[0].StartsWith('#')))
        {
            values[words[0]] = [.. words.Skip(1).Select(word => word.Trim('"', '\''))];
        }

        string Value(string name, string otherwise) => values.TryGetValue(name, out var words) ? words[0] : otherwise;
        HostFinding Wrong(string text, string fix) => new(WrongSetting, $"{settings.ConfigFile}: {text}", fix);
        if (values.TryGetValue("bind", out var bound) && bound.All(word => s_loopback.Contains(word.TrimStart('-'))))
        {
            yield return Wrong($"bind {string.Join(' ', bound)}: no other node reaches it", "write: bind * -::*");
        }

        var hasPassword = Value("requirepass", "").Length > 0;
        if (!hasPassword && Value("protected-mode", "yes") == "yes")
        {
            yield return Wrong("without a password it lets nobody in from outside", "write requirepass, and the same into parameter password");
        }

        if (hasPassword != settings.Password is not null || (hasPassword && Value("requirepass", "") != settings.Password))
        {
            yield return Wrong("requirepass and parameter password differ", "write the same into both");
        }

        if (Value("cluster-enabled", "no") == "yes")
        {
            yield return Wrong("cluster-enabled yes: its own cluster decides who is primary", "remove it");
        }

        if (Value("appendonly", "no") != "yes")
        {
            yield return new HostFinding(
                NotPersistent, $"{settings.ConfigFile}: appendonly no: when all hosts lose their power, everything since the last snapshot is gone",
                "on a server with data first: redis-cli config set appendonly yes; then write appendonly yes");
        }
    }

    private static IEnumerable<HostFinding> CheckUnits(RedisSettings settings)
    {
        string[] units = [$"{settings.Kind}-server.service", $"{settings.Kind}.service", $"{settings.Kind}-sentinel.service"];
        return units.Where(unit => File.Exists($"/etc/systemd/system/multi-user.target.wants/{unit}")).Select(unit =>
            new HostFinding(OtherStarter, $"systemd starts {unit} at boot, whatever the cluster wants", $"systemctl disable --now {unit}"));
    }

    private static async Task<HostFinding?> CheckLogin(
        RedisSettings settings, (string Node, string Address) node, CancellationToken cancel)
    {
        try
        {
            using var session = await RedisSession.Open(
                node.Address, settings.Port, settings.Password, RedisServer.QuickTimeout, TimeProvider.System, cancel);
            return await session.Send(RedisServer.QuickTimeout, cancel, "ping") is RespReply.Error refusal
                ? new HostFinding(OtherPassword, $"the server of {node.Node} does not let us in: {SafeText.Of(refusal.Reason)}", "give all the same password")
                : null;
        }
        catch (IOException e) when (e.Message.Contains("does not let us in", StringComparison.Ordinal))
        {
            return new HostFinding(
                OtherPassword,
                string.Create(CultureInfo.InvariantCulture, $"{node.Node}, port {settings.Port}: {e.Message}"), "give all the same password");
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            // An unreachable server is not a finding, because most servers run only after the cluster has started them.
            return null;
        }
    }
}
