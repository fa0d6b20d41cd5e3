using System.Net;
using Ha.Balancing;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Vrrp.Config;

/// <summary>The parsed vrrp section of a configuration file. It describes the virtual routers of all nodes, not only
/// the local one.</summary>
public sealed record VrrpSection
{
    /// <summary>The checks that routers can track.</summary>
    public ValueList<VrrpCheck> Checks { get; init; } = [];

    /// <summary>The virtual routers.</summary>
    public ValueList<VrrpRouter> Routers { get; init; } = [];

    /// <summary>The groups of routers that must be active on the same node.</summary>
    public ValueList<VrrpSyncGroup> SyncGroups { get; init; } = [];

    /// <summary>The alert recipients for role changes.</summary>
    public VrrpAlerts Alerts { get; init; } = new();

    /// <summary>The load balancers of the same file. They run on every host that runs the file.</summary>
    public ValueList<Balancer> Balancers { get; init; } = [];
}

/// <summary>A health check that virtual routers can track. Exactly one of the command, interface, process, file and
/// target is set.</summary>
public sealed record VrrpCheck
{
    /// <summary>The check's ID.</summary>
    public required string Id { get; init; }

    /// <summary>The program and its arguments. Exit status 0 means success.</summary>
    public ValueList<string> Command { get; init; } = [];

    /// <summary>The account that runs the program, as USER or USER:GROUP; empty if not configured.</summary>
    public string User { get; init; } = "";

    /// <summary>A network interface that must be up.</summary>
    public string Interface { get; init; } = "";

    /// <summary>The name of a process that must be running.</summary>
    public string Process { get; init; } = "";

    /// <summary>The path of a file that contains a number. The value 0 means success.</summary>
    public string File { get; init; } = "";

    /// <summary>The address and port that must accept a TCP connection; null for none.</summary>
    public IPEndPoint? Target { get; init; }

    /// <summary>The request that is sent to <see cref="Target"/>; null for none.</summary>
    public HttpProbe? Http { get; init; }

    /// <summary>The number that a missing file counts as; null if the check then fails.</summary>
    public int? IfMissing { get; init; }

    /// <summary>The interval at which the check runs.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for the program or the connection.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of consecutive successes after which the check counts as passing.</summary>
    public int Rise { get; init; } = 1;

    /// <summary>The number of consecutive failures after which the check counts as failing.</summary>
    public int Fall { get; init; } = 1;

    /// <summary>True if a failing check puts the router into the fault state on this member.</summary>
    public bool IsFault { get; init; } = true;

    /// <summary>The amount added to the priority, if <see cref="IsFault"/> is false. A negative weight applies while
    /// the check fails, a positive one while it passes.</summary>
    public int Weight { get; init; }

    /// <summary>True if success counts as failure, and the reverse.</summary>
    public bool IsReversed { get; init; }

    /// <summary>The position of the definition in the configuration file.</summary>
    public Origin Origin { get; init; }
}

/// <summary>The configuration of one VRRP virtual router.</summary>
public sealed record VrrpRouter
{
    /// <summary>The router's name in the configuration.</summary>
    public required string Id { get; init; }

    /// <summary>The virtual router ID (VRID), 1 to 255.</summary>
    public int Vrid { get; init; }

    /// <summary>The VRRP version: 2 or 3.</summary>
    public int Version { get; init; } = 3;

    /// <summary>The network interface on which advertisements are sent and received.</summary>
    public string Interface { get; init; } = "";

    /// <summary>The virtual IP addresses that are listed in advertisements.</summary>
    public ValueList<VrrpAddressText> Addresses { get; init; } = [];

    /// <summary>Additional virtual IP addresses that are not listed in advertisements.</summary>
    public ValueList<VrrpAddressText> MoreAddresses { get; init; } = [];

    /// <summary>The routes that are installed while the router is active.</summary>
    public ValueList<VrrpAddressText> Routes { get; init; } = [];

    /// <summary>The routing policy rules that are installed while the router is active.</summary>
    public ValueList<VrrpAddressText> Rules { get; init; } = [];

    /// <summary>The interval at which the active router sends advertisements.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>True if a backup with a higher priority takes over from the active router.</summary>
    public bool Preempt { get; init; } = true;

    /// <summary>The time that a higher-priority backup waits before it preempts the active router.</summary>
    public TimeSpan PreemptDelay { get; init; }

    /// <summary>The number of advertisement intervals without an advertisement after which the active router is
    /// considered down.</summary>
    public int DownAfter { get; init; } = 3;

    /// <summary>The time after startup during which the router takes no part in VRRP.</summary>
    public TimeSpan StartupDelay { get; init; }

    /// <summary>True if the router uses the VRRP virtual MAC address.</summary>
    public bool HasVirtualMac { get; init; }

    /// <summary>True if addresses keep their prefix length on the device with the virtual MAC, which then has a route
    /// to their network.</summary>
    public bool KeepsPrefixes { get; init; }

    /// <summary>True if an active router that is not the address owner accepts packets sent to the virtual IPs
    /// (Accept_Mode in RFC 9568).</summary>
    public bool Accepts { get; init; } = true;

    /// <summary>True if advertisements are sent by unicast instead of multicast.</summary>
    public bool IsUnicast { get; init; }

    /// <summary>For unicast: the addresses of routers that are not listed as members.</summary>
    public ValueList<VrrpAddressText> Peers { get; init; } = [];

    /// <summary>For unicast: the minimum TTL of received advertisements; 0 accepts any.</summary>
    public int MinTtl { get; init; }

    /// <summary>The checksum variant for version 3 over IPv4: auto, rfc9568 or rfc5798.</summary>
    public string Checksum { get; init; } = "auto";

    /// <summary>The VRRP version 2 password; empty for none.</summary>
    public string Password { get; init; } = "";

    /// <summary>The key for the authentication trailer that signs advertisements; empty for none.</summary>
    public string Key { get; init; } = "";

    /// <summary>Whether advertisements are signed and must carry a signature: receive, permissive or enforce. Ignored
    /// if <see cref="Key"/> is empty.</summary>
    public string KeyMode { get; init; } = "enforce";

    /// <summary>The nodes that run this router, with their per-node settings.</summary>
    public ValueList<VrrpMember> Members { get; init; } = [];

    /// <summary>The IDs of the tracked checks.</summary>
    public ValueList<string> TrackedChecks { get; init; } = [];

    /// <summary>The network interfaces that must be up.</summary>
    public ValueList<string> TrackedInterfaces { get; init; } = [];

    /// <summary>The number of gratuitous ARP or unsolicited neighbor advertisement packets sent when the router becomes
    /// active.</summary>
    public int Announcements { get; init; } = 5;

    /// <summary>The delay after which the gratuitous ARP packets are repeated once; zero for no repeat.</summary>
    public TimeSpan AnnounceRepeat { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The interval at which gratuitous ARP packets are resent while the router is active; zero for
    /// never.</summary>
    public TimeSpan AnnounceRefresh { get; init; }

    /// <summary>The program to run on every role change, with its arguments.</summary>
    public ValueList<string> Notify { get; init; } = [];

    /// <summary>True if the notify program gets keepalived-style arguments.</summary>
    public bool IsNotifiedAsKeepalived { get; init; }

    /// <summary>True if stopping an active router runs the notify programs for the backup role before those for the
    /// stop.</summary>
    public bool NotifiesBackupOnStop { get; init; } = true;

    /// <summary>The programs to run when the router enters a specific role, with their arguments, keyed by role
    /// name.</summary>
    public ValueMap<ValueList<string>> NotifyOf { get; init; } = ValueMap<ValueList<string>>.Empty;

    /// <summary>The account that runs the notify programs, as USER or USER:GROUP; empty if not configured.</summary>
    public string NotifyUser { get; init; } = "";

    /// <summary>The timeout for a notify program; zero if it is never killed.</summary>
    public TimeSpan NotifyTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The position of the definition in the configuration file.</summary>
    public Origin Origin { get; init; }

    /// <summary>The source position of each key that was set.</summary>
    public ValueMap<Origin> Places { get; init; } = ValueMap<Origin>.Empty;

    /// <summary>Returns the source position of a key, or of the router if the key was not set.</summary>
    public Origin PlaceOf(string key) => Places.TryGetValue(key, out var place) ? place : Origin;
}

/// <summary>The unparsed text of an address (such as "192.0.2.1/24 dev eth1"), route or rule, with its source
/// position.</summary>
public sealed record VrrpAddressText(string Text, Origin Origin);

/// <summary>The settings of a virtual router on one of the nodes that can run it.</summary>
public sealed record VrrpMember
{
    /// <summary>The node's name.</summary>
    public required string Node { get; init; }

    /// <summary>The VRRP priority, 1 to 255. The member with the highest priority wins the election.</summary>
    public int Priority { get; init; } = 100;

    /// <summary>The network interface on this node; empty to use the router's interface.</summary>
    public string Interface { get; init; } = "";

    /// <summary>The source address of this member's advertisements.</summary>
    public string Address { get; init; } = "";

    /// <summary>The position of the definition in the configuration file.</summary>
    public Origin Origin { get; init; }
}

/// <summary>A group of virtual routers that must be active on the same node.</summary>
public sealed record VrrpSyncGroup(string Id, ValueList<string> Routers, Origin Origin);

/// <summary>The alert recipients for role changes, in addition to each router's notify programs.</summary>
public sealed record VrrpAlerts
{
    /// <summary>The path of a named pipe that receives one line for each role change.</summary>
    public string Fifo { get; init; } = "";

    /// <summary>The URL that receives a JSON object for each role change.</summary>
    public string Webhook { get; init; } = "";

    /// <summary>The SMTP server, as HOST or HOST:PORT.</summary>
    public string SmtpServer { get; init; } = "";

    /// <summary>The sender address of alert emails.</summary>
    public string SmtpFrom { get; init; } = "";

    /// <summary>The recipient addresses of alert emails.</summary>
    public ValueList<string> SmtpTo { get; init; } = [];
}
