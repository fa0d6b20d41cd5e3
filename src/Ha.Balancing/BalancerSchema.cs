using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;

namespace Ha.Balancing;

/// <summary>Defines the keys of the balancers section, for the reader and for reference.conf.</summary>
internal static class BalancerSchema
{
    public const string Key = "balancers";

    public static SchemaSection Balancer { get; } = new("balancers.ID", "A load balancer. In a cluster, ha automatically creates a resource named ID for it, in a clone named ID-clone",
    [
        Of("listen", ValueKind.Text, "", "Address, port and protocol of the service, such as \"192.0.2.100:80/tcp\" or \"[2001:db8::100]:53/udp\"; required"),
        Of("clients", ValueKind.List, "", "The networks that may connect, such as [\"10.0.0.0/8\"]; at most 256. By default all, but the balancer is refused if the host's input chain restricts the clients"),
        new("forward", ValueKind.Word, "full-nat", "How packets are forwarded to the backend servers. direct: direct routing; nat: destination NAT; full-nat: destination and source NAT", ["direct", "nat", "full-nat"]),
        Of("servers", ValueKind.Object, "", "The backend servers, by name; at most 64"),
        Of("servers-of", ValueKind.Text, "", "ID of a resource, usually a clone; the cluster nodes that run it become the backend servers. Traffic goes to the address that a node uses for cluster communication, "
            + "unless the node attribute balancer-address names another. Set either this or 'servers'"),
        Of("port", ValueKind.Integer, "", "Port of the backend servers, if it differs from the port in 'listen'"),
        Of("check", ValueKind.Object, "", "Health check of the backend servers; by default a TCP connection for a TCP service, and none for a UDP service"),
        Of("persistence", ValueKind.Duration, "0", "Keep sending a client to the same backend server for this long after its last new connection, up to 1d; 0 disables persistence"),
        Of("source-hash", ValueKind.Boolean, "false", "Select the server by a hash of the client's address, so that every load balancer host selects the same one"),
        Of("expect-replies", ValueKind.Boolean, "", "With UDP and NAT, whether a server that does not reply to its clients is reported as failing (default: once any server has replied)"),
        Of("fallback", ValueKind.Text, "", "Backend server to use while no other one is available, as ADDRESS or ADDRESS:PORT; it has no health check"),
        Of("stop-delay", ValueKind.Duration, "2s",
            "If the backend servers are a cluster resource (setting 'servers-of'), the time between taking a node out of rotation and stopping that resource there, so that open requests can finish; up to 30s. "
            + "With direct routing and a BGP address, a stopping balancer also forwards for this long"),
    ]);

    public static SchemaSection Server { get; } = new("balancers.ID.servers.NAME", "A backend server of a load balancer",
    [
        Of("address", ValueKind.Text, "", "The server's address, as ADDRESS or ADDRESS:PORT; required"),
        Of("weight", ValueKind.Integer, "1", "The server's share of new connections, 0 to 65535; with 0 it gets none"),
        Of("check", ValueKind.Object, "", "Health check of this backend server, with the same settings as the balancer's 'check'. "
            + "With 'http' or 'command', it replaces that check; otherwise it changes only the settings that it lists"),
    ]);

    public static IReadOnlyList<SchemaSection> All { get; } = [Balancer, Server, CheckSchema.OfServer];

    private static PropertyDefinition Of(string name, ValueKind kind, string value, string meaning) =>
        new(name, kind, value, meaning);
}
