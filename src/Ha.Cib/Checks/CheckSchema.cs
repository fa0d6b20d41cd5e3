using Ha.InformationBase.ConfigFile;

namespace Ha.InformationBase.Checks;

/// <summary>Defines the keys of a check. Resources and balancers have the same keys, with different defaults.</summary>
internal static class CheckSchema
{
    public static SchemaSection OfServer { get; } = new("balancers.ID.check", "A backend server's health check. If neither of the settings 'http' and 'command' is set, the check opens a TCP connection",
    [
        Of("enabled", ValueKind.Boolean, "true", "Whether to run the health check; with false, the backend server is assumed to be healthy"),
        Of("http", ValueKind.Text, "", "Path to request with HTTP GET, such as \"/healthz\""),
        Of("tcp", ValueKind.Text, "", "Only open a TCP connection, to PORT or \"ADDRESS:PORT\""),
        Of("tls", ValueKind.Boolean, "false", "Use HTTPS for an HTTP health check; the certificate is not verified"),
        Of("host", ValueKind.Text, "", "Host header and TLS server name of an HTTP health check; by default the server's address"),
        Of("status", ValueKind.List, "", "Status codes that mean success in an HTTP health check, such as [200, 300-399]; by default 200-299"),
        Of("command", ValueKind.List, "",
            "Script and its arguments, run without a shell; exit status 0 means success. It gets the environment variables HA_BALANCER, HA_SERVER, HA_SERVER_ADDRESS and HA_SERVER_PORT"),
        Of("user", ValueKind.Text, "", "Account that runs the check's script, as USER or USER:GROUP; "
            + "by default vrrp.script-user (only without a cluster), then the user keepalived_script if it exists, otherwise root (only for scripts that only root can modify)"),
        Of("address", ValueKind.Text, "", "Address that the health check connects to, if it differs from the backend server's address"),
        Of("port", ValueKind.Integer, "", "Port that the health check connects to, if it differs from the backend server's port"),
        Of("interval", ValueKind.Duration, "300ms", "Pause between runs of the check, at least 100ms; for a script the default is 1s"),
        Of("retry-interval", ValueKind.Duration, "", "Pause after a failed run while the backend server is still in service, at least 100ms; by default the same as interval"),
        Of("timeout", ValueKind.Duration, "1s", "Timeout of one run of the health check"),
        Of("rise", ValueKind.Integer, "2", "Number of consecutive successes after which a failed backend server gets new connections again"),
        Of("fall", ValueKind.Integer, "2", "Number of consecutive failures after which a backend server gets no new connections"),
        Of("remote", ValueKind.Boolean, "true", "In a cluster, whether other nodes also connect to the balancer's listen address, to verify that clients can"),
    ]);

    public static SchemaSection OfResource { get; } = new("resources.ID.check", "A request that shows whether the service works. A start ends when it passes, and repeated failures count as a failed monitor",
    [
        Of("enabled", ValueKind.Boolean, "true", "Whether to run the check"),
        Of("http", ValueKind.Text, "", "Path to request with HTTP GET, such as \"/healthz\", or a URL with an IP address or localhost"),
        .. OfServer.Keys.Where(key => key.Name is "tcp" or "tls" or "host"),
        Of("status", ValueKind.List, "", "Status codes that mean success in an HTTP check, such as [200, 300-399]; any other is then a failure. By default 200-399 pass, and most of 400-499 cause no restart"),
        Of("command", ValueKind.List, "", "Script and its arguments, run without a shell; exit status 0 means success. An argument can be secret://NAME. "
            + "It gets the environment variables HA_RESOURCE, HA_SERVER_ADDRESS and HA_SERVER_PORT"),
        Of("user", ValueKind.Text, "", "Account that runs the script, as USER or USER:GROUP; by default nobody. root runs only scripts that only root can modify"),
        Of("address", ValueKind.Text, "", "Address to connect to; by default the service's virtual IP while the node has it, otherwise 127.0.0.1"),
        Of("port", ValueKind.Integer, "", "Port to connect to; for HTTP by default 80, or 443 with tls"),
        Of("interval", ValueKind.Duration, "2s", "Pause between runs of the check, at least 100ms"),
        Of("retry-interval", ValueKind.Duration, "", "Pause after a failed run, less the time that the run took; by default the same as interval"),
        Of("timeout", ValueKind.Duration, "3s", "Timeout of one run of the check"),
        Of("rise", ValueKind.Integer, "1", "Number of consecutive successes that end a start"),
        Of("fall", ValueKind.Integer, "3", "Number of consecutive failures after which the resource has failed"),
        Of("remote", ValueKind.Boolean, "true", "Whether other nodes also run an HTTP or TCP check through the service's virtual IP"),
    ]);

    private static PropertyDefinition Of(string name, ValueKind kind, string value, string meaning) =>
        new(name, kind, value, meaning);
}
