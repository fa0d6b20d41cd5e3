using Ha.InformationBase.ConfigFile;

namespace Ha.Vrrp.Config;

/// <summary>Defines the keys of the vrrp section, for the reader and for reference.conf. The terms follow RFC
/// 9568.</summary>
public static class VrrpSchema
{
    /// <summary>The schema of the vrrp section itself.</summary>
    public static SchemaSection Root { get; } = new("vrrp", "Virtual routers (VRRP) that run without a cluster",
    [
        Of("checks", ValueKind.Object, "", "Health checks (track scripts, interfaces, processes, files, ports and URLs), by ID"),
        Of("routers", ValueKind.Object, "", "Virtual routers, by ID"),
        Of("sync-groups", ValueKind.Object, "", "Sync groups (virtual routers that fail over together), by ID"),
        Of("alerts", ValueKind.Object, "", "Where to send an alert when a router changes its role"),
        Of("script-user", ValueKind.Text, "",
            "Account for track and notify scripts, as USER or USER:GROUP; by default the user keepalived_script if it exists, otherwise root (the script must then be writable only by root)"),
    ]);

    /// <summary>The schema of a check (track script, interface, process or file).</summary>
    public static SchemaSection Check { get; } = new("vrrp.checks.ID", "A health check; set exactly one of command, interface, process, file, tcp and http",
    [
        Of("command", ValueKind.List, "", "Track script and its arguments, run without a shell; exit status 0 means success"),
        Of("user", ValueKind.Text, "", "Account that runs the track script; overrides the setting vrrp.script-user"),
        Of("interface", ValueKind.Text, "", "Interface that must be up"),
        Of("process", ValueKind.Text, "", "Name of a process that must be running"),
        Of("file", ValueKind.Text, "",
            "File that contains a number. Without 'weight', 0 means success and any other number failure. With 'weight', the router's VRRP priority changes by the number times the weight, "
            + "so use a negative weight to lower it; only a change below -253 causes the fault state"),
        Of("tcp", ValueKind.Text, "", "Address and port that must accept a TCP connection, such as \"127.0.0.1:3306\""),
        Of("http", ValueKind.Text, "", "URL that must return a status from 200 to 299, such as \"http://127.0.0.1/healthz\"; its host must be an IP address, and a certificate is not verified"),
        Of("if-missing", ValueKind.Integer, "",
            "For a check that reads a number from a file (setting 'file'), the number to use while the file is missing, where 0 means success; if unset, a missing file fails the check"),
        Of("interval", ValueKind.Duration, "1s", "Time between runs of the check"),
        Of("timeout", ValueKind.Duration, "1s", "Timeout of the track script, TCP connection or HTTP request"),
        Of("rise", ValueKind.Integer, "1", "Number of consecutive successes after which the check passes"),
        Of("fall", ValueKind.Integer, "1", "Number of consecutive failures after which the check fails"),
        new("on-fail", ValueKind.Word, "fault",
            "What happens when a check without a weight fails. fault: the router enters the fault state and gives up the virtual IPs; nothing: the router is not affected", ["fault", "nothing"]),
        Of("weight", ValueKind.Integer, "",
            "Amount (-253 to 253) by which the check changes the priority, instead of causing the fault state; a negative weight applies while the check fails, a positive one while it passes"),
        Of("reverse", ValueKind.Boolean, "false", "Invert the result of the check"),
    ]);

    /// <summary>The schema of a virtual router.</summary>
    public static SchemaSection Router { get; } = new("vrrp.routers.ID", "A virtual router",
    [
        Of("vrid", ValueKind.Integer, "", "Virtual router ID (VRID), 1 to 255; required"),
        new("version", ValueKind.Word, "3", "VRRP version", ["2", "3"]),
        Of("interface", ValueKind.Text, "", "Interface on which advertisements are sent and received; required"),
        Of("addresses", ValueKind.List, "", "Virtual IP addresses, such as \"192.0.2.1/24\" or \"192.0.2.1/24 dev eth1 label eth1:web\"; the setting is required, but the list may be empty"),
        Of("more-addresses", ValueKind.List, "", "Additional virtual IP addresses that are not listed in advertisements"),
        Of("routes", ValueKind.List, "", "Routes to add while the router is active, in 'ip route add' syntax, such as \"10.1.0.0/16 via 192.0.2.254\""),
        Of("rules", ValueKind.List, "", "Routing rules to add while the router is active, in 'ip rule add' syntax, such as \"from 192.0.2.1 table 100\""),
        Of("advertise-interval", ValueKind.Duration, "1s", "Time between advertisements from the active (master) router, 10ms to 40950ms"),
        Of("down-after", ValueKind.Integer, "3", "Number of missed advertisements after which a backup takes over; must be the same on all hosts that run this virtual router"),
        Of("preempt", ValueKind.Boolean, "true", "Take over from an active router that has a lower priority"),
        Of("preempt-delay", ValueKind.Duration, "0", "Time that a backup waits before it takes over from an active router that has a lower priority"),
        Of("startup-delay", ValueKind.Duration, "0", "Time after startup during which advertisements are neither sent nor processed"),
        Of("virtual-mac", ValueKind.Boolean, "false", "Use the VRRP virtual MAC address instead of the interface's MAC address"),
        Of("virtual-mac-prefix", ValueKind.Boolean, "false", "With virtual-mac, whether each virtual IP keeps its subnet prefix length (such as /24) and so gets a route to its subnet; "
            + "with false, it is added as /32 or /128. Set to true if the interface has no other address in that subnet"),
        Of("accept", ValueKind.Boolean, "true", "Accept packets addressed to the virtual IPs; set to false to only forward. The address owner (priority 255) and load balancers always accept them"),
        new("transport", ValueKind.Word, "multicast", "Whether advertisements are sent by multicast, or by unicast to each peer", ["multicast", "unicast"]),
        Of("peers", ValueKind.List, "", "With unicast, further addresses to send advertisements to; the hosts in this router's 'members' block are peers automatically and need not be listed"),
        Of("min-ttl", ValueKind.Integer, "0", "With unicast, the minimum TTL of received advertisements; 255 allows only peers on the same link"),
        new("checksum", ValueKind.Word, "auto", "Checksum of VRRPv3 advertisements over IPv4: rfc5798 includes the IP pseudo-header, rfc9568 omits it, and auto uses the form that the peers use",
            ["auto", "rfc9568", "rfc5798"]),
        Of("password", ValueKind.Text, "", "VRRP version 2 password, at most 8 characters; sent in plain text, so it protects only against misconfiguration"),
        Of("key", ValueKind.Text, "", "Shared key that signs advertisements, at least 16 characters; only routers that run ha support signed advertisements"),
        new("key-mode", ValueKind.Word, "enforce",
            "How the shared key in the setting 'key' is used. receive: only verify the signed advertisements that arrive, and send unsigned ones; permissive: also sign outgoing ones; "
            + "enforce: also drop unsigned ones that arrive. Every mode drops an advertisement with a wrong signature",
            ["receive", "permissive", "enforce"]),
        Of("members", ValueKind.Object, "", "The hosts that run this virtual router, each with its own settings, as members.NODE { priority = ... }; required"),
        Of("track", ValueKind.Object, "", "Checks and interfaces that the router tracks"),
        Of("garp", ValueKind.Object, "", "Gratuitous ARP and unsolicited neighbor advertisement settings"),
        Of("notify", ValueKind.List, "", "Script to run on each role change, with the router's name, old role, new role and priority as arguments; each run of the script waits for the previous run"),
        new("notify-form", ValueKind.Word, "ha",
            "Arguments of the notify script. ha: the router's name, old role, new role and priority; "
            + "keepalived: the word INSTANCE, the router's name, the state (MASTER, BACKUP, FAULT or STOP) and the priority", ["ha", "keepalived"]),
        Of("notify-active", ValueKind.List, "", "Script to run when the router becomes active; gets no added arguments, and runs before the general 'notify' script"),
        Of("notify-backup", ValueKind.List, "", "Script to run when the router becomes backup; gets no added arguments, and runs before the general 'notify' script"),
        Of("notify-fault", ValueKind.List, "", "Script to run when the router enters the fault state; gets no added arguments, and runs before the general 'notify' script"),
        Of("notify-stopped", ValueKind.List, "", "Script to run when the router stops; gets no added arguments, and runs before the general 'notify' script"),
        Of("notify-backup-on-stop", ValueKind.Boolean, "true", "When an active router stops, run the notify scripts twice: first for a change to backup, and then for the stop"),
        Of("notify-user", ValueKind.Text, "", "Account that runs the notify scripts; overrides the setting vrrp.script-user"),
        Of("notify-timeout", ValueKind.Duration, "10s", "Time after which a notify script is killed; 0 means never. A router's notify scripts normally run one at a time. "
            + "With 0, a script that is still running after 10 seconds is left running, and the next one starts in parallel"),
    ]);

    /// <summary>The schema of the per-node settings of a virtual router.</summary>
    public static SchemaSection Member { get; } =
        new("vrrp.routers.ID.members.NODE", "A node that takes part in the virtual router",
    [
        Of("priority", ValueKind.Integer, "100", "VRRP priority, 1 to 255; the member with the highest priority becomes active"),
        Of("interface", ValueKind.Text, "", "Interface on this node; overrides the router's interface"),
        Of("address", ValueKind.Text, "", "Source address of this node's advertisements; required with unicast"),
    ]);

    /// <summary>The schema of a router's track section.</summary>
    public static SchemaSection Track { get; } = new("vrrp.routers.ID.track", "Checks and interfaces that the router tracks",
    [
        Of("checks", ValueKind.List, "", "IDs of the checks to track"),
        Of("interfaces", ValueKind.List, "", "Interfaces that must be up"),
    ]);

    /// <summary>The schema of a router's gratuitous ARP settings.</summary>
    public static SchemaSection Announcement { get; } = new("vrrp.routers.ID.garp", "Gratuitous ARP and unsolicited neighbor advertisement settings",
    [
        Of("on-active", ValueKind.Integer, "5", "Number of gratuitous ARPs to send when the router becomes active, 1 to 10"),
        Of("repeat-after", ValueKind.Duration, "5s", "Delay before a second set of gratuitous ARPs; 0 for none"),
        Of("refresh", ValueKind.Duration, "0", "Interval at which the active router repeats gratuitous ARPs; 0 for never"),
    ]);

    /// <summary>The schema of a sync group.</summary>
    public static SchemaSection SyncGroup { get; } =
        new("vrrp.sync-groups.ID", "A group of routers that fail over together",
        [Of("routers", ValueKind.List, "", "IDs of the routers in the group (their names under 'routers', not their VRIDs); required")]);

    /// <summary>The schema of the alerts for role changes.</summary>
    public static SchemaSection Alerts { get; } = new("vrrp.alerts", "Where to send an alert when a router changes its role",
    [
        Of("fifo", ValueKind.Text, "", "Named pipe (FIFO) to which one line is written for each role change"),
        Of("webhook", ValueKind.Text, "", "URL to which each role change is posted as JSON"),
        Of("smtp-server", ValueKind.Text, "", "Mail server, as HOST or HOST:PORT"),
        Of("smtp-from", ValueKind.Text, "", "Sender address of alert mails"),
        Of("smtp-to", ValueKind.List, "", "Recipient addresses of alert mails"),
    ]);

    /// <summary>All VRRP sections, in the order in which reference.conf lists them.</summary>
    public static IReadOnlyList<SchemaSection> All { get; } =
        [Root, Check, Router, Member, Track, Announcement, SyncGroup, Alerts];

    private static PropertyDefinition Of(string name, ValueKind kind, string value, string meaning) =>
        new(name, kind, value, meaning);
}
