using Ha.Databases.Server;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using static Ha.Mariadb.Server.MariadbPrograms;

namespace Ha.Mariadb.Server;

/// <summary>The findings of <c>ha check</c> about an existing server's GTID domain, scheduled events and TLS
/// files.</summary>
internal static class AdoptionFindings
{
    /// <summary>Diagnostic code: the configuration sets a GTID domain that the cluster overrides.</summary>
    public const string OtherDomain = "HA2157";

    /// <summary>Diagnostic code: the event scheduler will run only on the primary.</summary>
    public const string Events = "HA2158";

    /// <summary>Diagnostic code: the TLS settings prevent the start of the server, or replication.</summary>
    public const string BadTls = "HA2159";

    /// <summary>Returns the finding for a configured GTID domain other than 0.</summary>
    public static IEnumerable<HostFinding> OfDomain(IReadOnlyList<string> configured)
    {
        if (ValueOf(configured, "gtid-domain-id") is { } domain and not "0")
        {
            yield return new HostFinding(
                OtherDomain, $"gtid_domain_id is {SafeText.Of(domain)}, but the cluster overrides it with 0. Only new transactions will use domain 0; existing GTIDs do not change",
                "remove gtid_domain_id from the server's configuration, and make sure that replicas outside the cluster do not filter out domain 0");
        }
    }

    /// <summary>Returns the finding for the event scheduler of data that the cluster has not managed yet.</summary>
    /// <param name="running">The events that a running server's scheduler executes.</param>
    public static IEnumerable<HostFinding> OfEvents(
        ServerDialect dialect, IReadOnlyList<string> configured, IReadOnlyList<string> running)
    {
        var isConfigured = dialect.RunsEvents(configured);
        var names = running.Count == 0 ? "scheduled SQL events" : $"the scheduled SQL events {SafeText.Of(string.Join(", ", running))}";
        if (running.Count > 0 && !isConfigured)
        {
            yield return new HostFinding(
                Events, $"{names} will stop when the cluster restarts the server, because the server's configuration does not enable the event scheduler",
                "set event_scheduler = ON in the server's configuration on every node");
        }
        else if (isConfigured && (running.Count > 0 || ValueOf(configured, "event-scheduler") is not null))
        {
            yield return new HostFinding(Events, $"{names} will run only on the primary. After a failover, they run on the new primary", "");
        }
    }

    /// <summary>Returns the findings for TLS files that the server cannot read, and for a missing
    /// certificate.</summary>
    public static IEnumerable<HostFinding> OfTls(
        MariadbSettings settings, ServerAccount account, IReadOnlyList<string> configured)
    {
        (string Name, string? Path)[] files =
        [
            ("ssl_key", ValueOf(configured, "ssl-key")), ("ssl_cert", ValueOf(configured, "ssl-cert")),
            ("ssl_ca", ValueOf(configured, "ssl-ca")), ("tls_ca", settings.TlsAuthority),
        ];
        foreach (var (name, path) in files.Where(file => !string.IsNullOrEmpty(file.Path)))
        {
            // The server resolves a relative path in its data directory.
            var whole = Path.Combine(settings.Data, path!);
            if (!account.Impersonate(() => IsReadable(whole)))
            {
                yield return new HostFinding(
                    BadTls, $"{name} is set to {SafeText.Of(whole)}, which the user {account.Name} cannot read", "install the file on this host, or correct its owner and permissions");
            }
        }

        if (settings.TlsAuthority is not null && string.IsNullOrEmpty(ValueOf(configured, "ssl-cert")))
        {
            yield return new HostFinding(
                BadTls, "the resource's tls_ca parameter requires TLS, but the server has no ssl_cert, so no replica could connect while this node is the primary",
                "set ssl_cert and ssl_key in the server's configuration, with a certificate for this node's address");
        }
    }

    public static bool IsReadable(string path)
    {
        try
        {
            using var file = File.OpenHandle(path);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
