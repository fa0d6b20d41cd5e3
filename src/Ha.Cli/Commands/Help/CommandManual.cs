using System.CommandLine;

namespace Ha.Cli.Commands.Help;

/// <summary>The long help of one top-level command.</summary>
/// <param name="Name">The command's name; empty for <c>ha</c> itself.</param>
/// <param name="Group">Its heading in <c>ha --help</c>.</param>
/// <param name="Description">Paragraphs, separated by blank lines.</param>
/// <param name="Examples">Command lines, each with its purpose.</param>
internal sealed record CommandEntry(
    string Name, string Group, string Description, params (string Purpose, string Line)[] Examples);

/// <summary>The descriptions and examples for --help, the man pages and the command reference. Commands are listed in
/// the order of this table. A test parses every example.</summary>
internal static class CommandManual
{
    private const string Setup = "Set up a cluster";
    private const string Inspect = "Inspect the cluster";
    private const string Resources = "Manage resources and nodes";
    private const string Configure = "Change the configuration";
    private const string Verify = "Test and simulate";
    private const string Other = "Other commands";

    public static IReadOnlyList<(string Term, string Meaning)> ExitCodes { get; } =
    [
        ("0", "Success"),
        ("1", "The command failed"),
        ("10", "The configuration file differs from the cluster's active configuration ('ha diff', or 'ha apply --dry-run --exit-code')"),
        ("20", "All enabled resources run, but the cluster has a problem such as an offline node ('ha status --exit-code'), or the failure simulation found a risk in the configuration ('ha rehearse --exit-code')"),
        ("21", "A resource that should be running is down ('ha status --exit-code')"),
        ("22", "The cluster accepted a command such as 'ha start' or 'ha move', but a resource did not reach the requested state"),
        ("64", "The command line is invalid"),
        ("65", "An input file is unreadable or invalid"),
        ("69", "The ha daemon, or the service that 'ha test failover' tests, is not reachable"),
        ("77", "Permission denied"),
        ("78", "The configuration has errors"),
        ("102", "The connection to the ha daemon was lost. A change that was already submitted may still take effect"),
        ("103", "The configuration is no longer at the expected revision (see --expect-rev), because another change was applied first"),
        ("105", "The resource, node or other object does not exist"),
        ("106", "This node has no quorum"),
        ("107", "The command was refused, because it is unsafe or was not confirmed"),
        ("108", "The object to be created already exists in the CIB (only from the Pacemaker-compatible cibadmin)"),
        ("113", "Nothing was changed, because the scheduler predicts that the command would not have the requested effect"),
        ("114", "The cluster has quorum, but no coordinator (DC) yet. Try again shortly"),
        ("124", "The command timed out while waiting for the cluster. If the command requested a change, that change may still take effect"),
    ];

    private static readonly CommandEntry[] s_entries =
    [
        new("", "", """
            HaCluster is a high-availability cluster manager. It monitors resources such as services, virtual IPs and
            databases, and fails them over to another node when they or their host fail. It fences a failed node first,
            so that a failover does not start a second copy of a resource.

            Commands can be run on any node. At a terminal, a command that changes the cluster waits until the cluster
            has carried out the change. In a script it returns once the change is accepted, unless --wait is given, and
            it never prompts.
            """,
            ("Create a cluster of two nodes", "ha cluster make n1=10.0.0.11 n2=10.0.0.12"),
            ("Write a configuration for nginx with a virtual IP", "ha init service --unit nginx --address 10.0.0.100"),
            ("Show the state of the cluster", "ha status")),
        new("cluster", Setup, """
            Manages the cluster as a whole. To create a cluster, run 'ha cluster make' on any one of its hosts. It
            creates the cluster key (the secret with which the nodes authenticate each other), starts the ha daemon, and
            prints a join command for each of the other hosts.
            """,
            ("Create a cluster of two nodes", "ha cluster make n1=10.0.0.11 n2=10.0.0.12"),
            ("On each other host, run the join command that 'ha cluster make' printed for it, which has this form", "ha cluster join TOKEN"),
            ("Stop all resources and then the ha daemon on every node, for example before a planned power outage", "ha cluster stop"),
            ("Show what setting the cluster clock to this host's time would start, stop or move", "ha cluster sync-clock --dry-run"),
            ("Test whether all nodes reach each other on another port", "ha cluster set port 5491 --dry-run"),
            ("Replace the cluster key, with which the nodes authenticate each other", "ha cluster rotate-key")),
        new("init", Setup, """
            Writes a commented cluster.conf with this cluster's node names, and lists the steps that remain. It does not
            change the cluster. An existing file is saved as cluster.conf.old1 (or .old2 and so on, if that exists).

            The new file has the placeholder ${FILL_IN} for each value that you did not give as an option. Replace every
            placeholder before you run 'ha apply'.
            """,
            ("Without arguments, list the recipes (kinds of configuration) that 'ha init' can write", "ha init"),
            ("Use the recipe 'service' for nginx with a virtual IP. Fencing uses IPMI by default, and the prefix n1: sets a parameter for node n1 only",
                "ha init service --unit nginx --address 10.0.0.100 --fence-param username=admin --fence-param n1:ip=10.9.0.11 --fence-param n2:ip=10.9.0.12"),
            ("Preview the configuration for a PostgreSQL cluster on libvirt guests", "ha init postgresql --address 10.0.0.200 --fence fence_virsh --dry-run")),
        new("storage", Setup, """
            Prepares a DRBD volume, which replicates one directory between two nodes. Run it on both, with --first on
            the one whose content you want to keep. Each host's original directory is kept as DIRECTORY.before-drbd. It
            refuses a disk that is not empty. Then write the cluster's configuration with 'ha init'.
            """,
            ("On the host that has the files, use a new file of 20 GiB", "ha storage prepare /srv/uploads --size 20GiB --first"),
            ("On the other host, use an empty disk of at least that size", "ha storage prepare /srv/uploads --disk /dev/disk/by-id/DISK")),
        new("agent", Setup, """
            Shows the agents on this host: built-in agents (ha:NAME), OCF resource agents (ocf:PROVIDER:NAME), systemd
            units (systemd:UNIT) and fence agents (fence_NAME). An agent must be installed on every node that may use
            it.
            """,
            ("List the fence agents (all agents whose name contains 'fence_')", "ha agent list fence_"),
            ("Show the parameters of an agent, and an example", "ha agent describe ocf:heartbeat:Filesystem")),
        new("secret", Setup, """
            Stores passwords outside the configuration. In cluster.conf, write "secret://NAME" in place of the password.
            'ha secret set' reads the password from standard input, so that it does not appear in the shell history.

            By default, the nodes use ha's own cluster communication, which copies a secret to all nodes. If the cluster
            uses corosync instead, secrets are not copied, so set them on each node.
            """,
            ("Store a password under the name 'fence', for use as \"secret://fence\" in cluster.conf", "ha secret set fence"),
            ("List the names of the secrets", "ha secret list")),
        new("status", Inspect, """
            Shows whether the cluster is HEALTHY, DEGRADED, DOWN or UNKNOWN, followed by its nodes, its resources and
            any problems. UNKNOWN means that this node has no quorum, so the information may be out of date.
            """,
            ("Show the status of the whole cluster", "ha status"),
            ("Watch one resource", "ha status web --watch"),
            ("Check the cluster from a monitoring system such as Nagios", "ha status --check")),
        new("why", Inspect, """
            Explains the scheduler's decision about a resource or node. It names the constraints, failures and settings
            that are responsible, with their lines in the configuration file.
            """,
            ("Explain the state of a resource", "ha why web"),
            ("Explain why the resource web does not run on n2", "ha why web --on n2"),
            ("Explain the state that the resource web had 20 minutes ago", "ha why web --at 20m")),
        new("logs", Inspect, """
            Shows the last lines of a resource's systemd unit from the journals of all reachable nodes, in time order.
            For other resources, it shows the daemon's messages about them, which include the agent's error output. It
            needs the operator role.
            """,
            ("Show why the resource web has failed", "ha logs web"),
            ("Show 200 lines from one node", "ha logs web --node n2 --lines 200")),
        new("conditions", Inspect, """
            Lists everything that is wrong, with each consequence under its cause. A problem's key is the same in alerts
            and metrics. An acknowledged warning stays visible, but does not block 'ha node patch'.
            """,
            ("List the problems", "ha conditions list"),
            ("Accept that n3 is down until it returns", "ha conditions ack node-down/n3")),
        new("procedures", Inspect, """
            The cluster itself carries out 'ha cluster stop', 'ha cluster dissolve', 'ha cluster leave',
            'ha node patch', 'ha restart --rolling', 'ha db restart', 'ha db reclone', 'ha db schedule' and
            'ha test cluster'. They continue if your connection or the coordinator is lost.
            """,
            ("Wait until a replica has been rebuilt", "ha procedures wait db-reclone/db/n2"),
            ("Cancel a rolling restart", "ha procedures cancel db-restart/db")),
        new("records", Inspect, """
            Shows the internal state that the daemon and the built-in agents keep in the CIB.
            Change a record only if the status reports it as unreadable.
            """,
            ("List the records", "ha records list")),
        new("events", Inspect, """
            Shows configuration changes, resource operations, fencing and membership changes, oldest first. Times are in
            this host's time zone.
            """,
            ("Show the events of the last hour", "ha events --since 1h"),
            ("Follow the events of one resource", "ha events --follow --resource web")),
        new("web", Inspect, """
            Serves the web UI on the loopback address and prints a single-use sign-in link. To reach it from another
            computer, forward the port with ssh. For permanent access, set the web UI's address (page.listen) in
            node.conf, and create sign-in tokens with 'ha token'.
            """,
            ("Serve the web UI on a fixed port", "ha web --port 8123")),
        new("report", Inspect, """
            Collects the configuration, status, events and logs into an archive for a bug report or a support request.
            Known secrets are removed. Review the archive before you share it.
            """,
            ("Create a support bundle for all nodes", "ha report"),
            ("Create a support bundle that covers the last two hours", "ha report --from 2h")),
        new("version", Inspect, """
            Shows the version of this program and, if the ha daemon is running, the version on each node. Use it to
            follow a rolling upgrade.
            """,
            ("Show all versions", "ha version")),
        new("start", Resources, """
            Sets the resource's target-role to Started. This is a runtime override: it takes precedence over
            cluster.conf and survives 'ha apply'. If the resource does not start, run 'ha why RESOURCE'.
            """,
            ("Start a resource and wait for the result", "ha start web --wait")),
        new("stop", Resources, """
            Sets the resource's target-role to Stopped. It stays stopped, even after 'ha apply', until you run 'ha
            start'. If other resources would stop or move too, the command is refused unless you name them with --allow
            or add --yes.
            """,
            ("Preview which other resources would stop if db were stopped", "ha stop db --dry-run"),
            ("Stop db, and allow the dependent resource web to stop too", "ha stop db --allow web")),
        new("restart", Resources, """
            Stops a resource and starts it again. Resources that depend on it restart too. To restart a replicated
            database one node at a time, use 'ha db restart' instead.
            """,
            ("Restart a resource", "ha restart web"),
            ("Restart a clone without an outage", "ha restart web-clone --rolling")),
        new("move", Resources, """
            Moves a resource to another node. For a promotable clone it moves the promoted role (a switchover). Unlike
            Pacemaker's move, it leaves no location constraint behind. The command is therefore refused if the resource
            would move straight back. Set resource-stickiness to keep the resource on its new node.
            """,
            ("Move a resource to n2", "ha move web --to n2"),
            ("Move the primary role of the database db-clone to another node. --allow confirms that the colocated resource vip also moves; without it, the command refuses", "ha move db-clone --allow vip")),
        new("cleanup", Resources, """
            Resets fail counts, deletes the operation history and probes the resource again. Run it after you have fixed
            the cause of a failure, so that the resource may run on that node again.
            """,
            ("Clear the failures of one resource on one node", "ha cleanup web --node n1"),
            ("Clear all failures", "ha cleanup")),
        new("pause", Resources, """
            Puts the whole cluster or one resource in maintenance mode. Resources keep running, but the cluster does not
            recover them or fail them over. Run 'ha resume' when you have finished.
            """,
            ("Put one resource in maintenance mode", "ha pause web --reason upgrade"),
            ("Put the whole cluster in maintenance mode", "ha pause")),
        new("resume", Resources, """
            Ends the maintenance mode that 'ha pause' started. A resource that was paused by name must be resumed by
            name.
            """,
            ("Preview what the cluster would do on leaving maintenance mode", "ha resume --dry-run"),
            ("Resume one resource", "ha resume web")),
        new("node", Resources, """
            Manages single nodes. Draining a node moves its resources away, like Pacemaker's standby. Maintenance mode
            leaves them running but unmanaged. Both last until you undo them, even across reboots. Run 'ha status' to
            list the nodes.
            """,
            ("Move all resources off n1 before a reboot", "ha node drain n1"),
            ("Let n1 run resources again", "ha node undrain n1"),
            ("Put n1 in maintenance mode", "ha node maintenance n1"),
            ("Add a node", "ha node add n3=10.0.0.13"),
            ("Add a witness, a host that votes for quorum but runs no resources", "ha node add w=10.0.0.19 --witness"),
            ("Move all resources off this node, upgrade its packages and reboot it. If another node is being patched, the command waits for its turn", "ha node patch --reboot -- apt-get -y upgrade"),
            ("Replace a failed host with a new one of the same name", "ha node replace n3"),
            ("Allow a failover after fencing failed and you powered n2 off yourself", "ha node confirm-off n2")),
        new("db", Resources, """
            Operates a database that uses the agent ha:postgresql, ha:mariadb or ha:redis. For a switchover, use 'ha
            move'.
            """,
            ("Restart all servers of the database db, one at a time", "ha db restart db"),
            ("Rebuild the replica on n2 from the primary", "ha db reclone db n2"),
            ("Make a standby site accept writes", "ha db promote-site db")),
        new("balancer", Resources, """
            Stops a load balancer, on all nodes, from sending new connections to a backend server, for example before
            you update that server. 'ha status' lists the backend servers, and 'ha why' explains why a backend server
            gets no connections. Without a cluster, use 'ha vrrp drain'.
            """,
            ("Send no new connections to the backend server 'a' of the load balancer www", "ha balancer drain www a"),
            ("Send new connections to the backend server 'a' of the load balancer www again", "ha balancer undrain www a")),
        new("check", Configure, """
            Reports the errors and warnings of a configuration file, each with its line and a code that 'ha help CODE'
            explains. It also checks the agents, secrets and services of this host, so run it on every node if their
            setups may differ.
            """,
            ("Check /etc/ha/cluster.conf", "ha check"),
            ("Check a file on a host where the resource agents are not installed, and fail on warnings", "ha check cluster.conf --no-agents --strict"),
            ("Check /etc/ha/node.conf", "ha check --node")),
        new("diff", Configure, """
            Lists the settings that applying the file would add (+), change (~) or remove (-). The exit status is 0 if
            there are none, and 10 otherwise.
            """,
            ("Compare /etc/ha/cluster.conf with the cluster's active configuration", "ha diff")),
        new("apply", Configure, """
            Makes a file, together with the drop-ins in the conf.d directory beside it, the configuration of all nodes.
            The command first checks these files, and prints the differences and the planned actions. Resources that are
            not in the file are stopped and deleted. Runtime overrides, such as those of 'ha stop' and 'ha node drain',
            are kept. An unchanged file creates no new revision.

            At a terminal, the command asks before it stops, deletes or fences anything. It also asks if the file looks
            outdated, because it would undo a recent change that was made elsewhere. Without a terminal it does not ask,
            but a deletion needs --remove NAME. Every online node checks the change, and a new risk of an outage or of
            lost data needs --accept CODE. Use --expect-rev to protect a script against concurrent changes.
            """,
            ("Preview the effects of applying /etc/ha/cluster.conf", "ha apply --dry-run"),
            ("Apply /etc/ha/cluster.conf", "ha apply"),
            ("In a script, apply cluster.conf only if the cluster's configuration is still at revision 7", "ha apply cluster.conf --expect-rev 7 --wait --json")),
        new("config", Configure, """
            Shows, imports or exports the cluster's configuration. On any node, 'ha config show' prints the text of the
            last applied file. For drop-ins and included files, the cluster stores only the settings, not the text. 'ha
            config export --as conf' prints those settings too.
            """,
            ("Save the cluster's current configuration to this node's cluster.conf", "ha config show --out /etc/ha/cluster.conf"),
            ("Convert a Pacemaker configuration", "ha config import cib cib.xml --out cluster.conf"),
            ("Export the configuration and status as Pacemaker XML", "ha config export")),
        new("history", Configure, """
            Each applied configuration is a numbered revision. This command lists them with the time, user, node and
            reason, or shows the differences between two of them.
            """,
            ("List the revisions", "ha history"),
            ("Show what revision 8 changed", "ha history 8"),
            ("Compare revisions 5 and 8", "ha history 5 8")),
        new("rollback", Configure, """
            Applies an earlier configuration as a new revision, with the same preview and confirmation as 'ha apply'. It
            does not add or remove nodes, and does not change cluster.conf on disk. Afterward, update that file with 'ha
            config show --out /etc/ha/cluster.conf'.
            """,
            ("Preview a rollback", "ha rollback 7 --dry-run"),
            ("Roll back", "ha rollback 7")),
        new("takeover", Setup, """
            Makes HaCluster the manager of a running Pacemaker cluster, while the resources keep running. Run it as
            root on all nodes at the same time. It freezes, stops and masks Pacemaker, transfers the configuration and
            the state, and ends maintenance mode only if nothing would be started, stopped or moved. No failure is
            recovered in between. After an interruption, repeat it on all nodes, with or without --undo.

            --check exits with 0 if the cluster is ready, 20 if it needs changes first, and 78 if it is unsupported.
            --timeout limits each wait (default: 5 minutes).
            """,
            ("Find out what would change", "ha takeover --check"),
            ("Take over, on each node", "ha takeover"),
            ("Return to Pacemaker, on each node", "ha takeover --undo")),
        new("backup", Configure, """
            Writes the cluster's configuration and this host's settings, key and secrets to an archive. The archive
            contains passwords, so store it safely. It does not contain the data of your services.
            """,
            ("Create a backup", "ha backup /root/ha-backup.tar")),
        new("restore", Configure, """
            Applies the configuration from an archive of 'ha backup', with the same preview and confirmation as 'ha
            apply'. With --host, it restores this host's files and secrets instead.
            """,
            ("Preview a restore", "ha restore /root/ha-backup.tar --dry-run"),
            ("Restore a reinstalled host's settings, cluster key and secrets from its backup", "ha restore /root/ha-backup.tar --host")),
        new("test", Verify, """
            'ha test cluster' proves a cluster before production, or in a maintenance window. It shows its plan, and
            after your confirmation moves and kills each service, restarts each daemon, and fences each node. It stops
            at the first surprise, and returns each service to its node.

            'ha test failover' measures how one failover affects a service. It connects as a client while you, or the
            --run command, cause the failover. Run it on a host that stays up. It needs no ha daemon.

            For http and tcp, it opens a new connection for each request and reports the longest outage. An HTTP status
            of 400 or above counts as a failure. For a database, it writes numbered test rows to that database and
            verifies that every acknowledged row survived. The exit status is 1 if the service did not recover, data was
            lost, or the --run command failed.
            """,
            ("Show the plan of a test of the whole cluster", "ha test cluster --dry-run"),
            ("Save the report of the last such test", "ha test report --html /root/cluster-test.html"),
            ("Fence n1, and measure the resulting outage of a web service", "ha test failover http://10.0.0.100/ --run 'ha node fence n1 --yes'"),
            ("Measure the outages of a TCP service for two minutes", "ha test failover 10.0.0.100 --kind tcp --port 25 --for 2m"),
            ("Fence n1, and verify that PostgreSQL loses no acknowledged writes", "ha test failover 10.0.0.200 --user app --run 'ha node fence n1 --yes'")),
        new("fence", Verify, """
            Shows which devices fence each node, checks that they respond, and lists past fencing. To fence a node, use
            'ha node fence'.
            """,
            ("Check the fence devices without powering anything off", "ha fence test"),
            ("Show past fencing", "ha fence history")),
        new("alerts", Verify, """
            Tests the recipients in the alerts section of the configuration. Any node may have to send alerts, so run
            the test on each of them.
            """,
            ("Send a test alert to every recipient", "ha alerts test")),
        new("simulate", Verify, """
            Runs the scheduler once on a configuration file or a Pacemaker CIB, and prints the planned actions. It does
            not contact the cluster. To simulate from the current state, save it first with 'ha config export'.
            """,
            ("Show on which nodes the resources in cluster.conf would start", "ha simulate cluster.conf"),
            ("Show what would happen if n1 failed", "ha simulate cib.xml --node-fail n1")),
        new("rehearse", Verify, """
            Runs a configuration file through many simulated failures, and reports the outages and the risks. It runs no
            agents and changes nothing. The time to detect a failed node comes from --detection-time, if given.
            Otherwise it comes from the running cluster, if that cluster has all the nodes in the file. Failing that, it
            comes from the file's totem section, or from corosync's defaults.
            """,
            ("Test /etc/ha/cluster.conf against simulated failures, without affecting the real cluster", "ha rehearse"),
            ("Simulate 200 failure scenarios and write an HTML report with charts", "ha rehearse cluster.conf --runs 200 --html report.html")),
        new("token", Other, """
            Manages the tokens with which users sign in to the web UI. Each token has a role: viewer, operator or
            admin. Tokens and their revocation apply to the whole cluster.
            """,
            ("Create a web UI sign-in token named ana, with the operator role, that is valid for 90 days", "ha token add ana --role operator --for 90d"),
            ("Revoke the token named ana", "ha token remove ana")),
        new("vrrp", Other, """
            Runs and inspects virtual routers (VRRP), which can replace keepalived. They work with or without a cluster.
            """,
            ("Validate a configuration", "ha vrrp check /etc/ha/vrrp.conf"),
            ("Show the state of the VRRP instances", "ha vrrp ls")),
        new("arp", Other, """
            Listens to ARP and IPv6 neighbor discovery on a network interface. Use it to see which MAC address has a
            virtual IP, and to find address conflicts.
            """,
            ("Watch which MAC address answers ARP requests for one IP address", "ha arp watch eth0 10.0.0.100")),
        new("run", Other, """
            Runs the ha daemon. Normally systemd does this, so use 'systemctl start ha' instead.
            """,
            ("Run the daemon in the foreground with debug logging", "ha run --debug")),
        new("completion", Other, """
            Prints a script that completes commands, options, and the names of resources and nodes. The packages install
            these scripts already.
            """,
            ("Print the completion script for bash", "ha completion bash")),
        new("help", Other, """
            Explains a command, an agent, a diagnostic code, or the settings of cluster.conf and node.conf.
            """,
            ("Show the help for a command", "ha help node drain"),
            ("Explain a warning code that 'ha check' printed", "ha help HA2105"),
            ("Show the parameters of a fence agent", "ha help fence_ipmilan")),
    ];

    /// <summary>Returns the entry of <c>ha</c> or of a top-level command; otherwise null.</summary>
    public static CommandEntry? Of(Command command) => s_entries.ElementAtOrDefault(PositionOf(command));

    /// <summary>Returns a command's position in the table; past its end if it has no entry.</summary>
    public static int PositionOf(Command command) =>
        s_entries.TakeWhile(entry => $"ha {entry.Name}".TrimEnd() != UsageErrors.NameOf(command)).Count();

    /// <summary>Returns a command's examples. A subcommand gets those of its top-level command that use it.</summary>
    public static IEnumerable<(string Purpose, string Line)> ExamplesOf(Command command) => Of(command)?.Examples
        ?? s_entries.Skip(1).SelectMany(entry => entry.Examples)
            .Where(example => $"{example.Line} ".StartsWith($"{UsageErrors.NameOf(command)} ", StringComparison.Ordinal));

    /// <summary>Returns the introduction to cluster.conf or node.conf.</summary>
    public static (string Summary, string Description, string Example) OfFile(string file) => file == "node.conf"
        ? ("settings of one HaCluster node", """
            The ha daemon reads /etc/ha/node.conf when it starts. The file is optional, is written in HOCON, and applies
            only to this node. After a change, run 'ha check --node' and then 'systemctl restart ha'.
            """, """
            watchdog = /dev/watchdog
            metrics.listen = "127.0.0.1:9664"
            """)
        : ("resources, constraints and fence devices of a HaCluster cluster", """
            /etc/ha/cluster.conf describes what the cluster runs. It takes effect only when you run 'ha apply' on one
            node, which distributes it to all nodes. Files named conf.d/*.conf beside it are read after it, in
            alphabetical order. Run 'ha init' to create a first file, and 'ha check' to validate it.

            The syntax is HOCON. A setting is written as 'key = value' and a section as 'key { ... }'. 'a.b = 1' is
            short for 'a { b = 1 }'. Lists are in square brackets, and comments start with #. A value that contains a
            colon needs double quotes.
            """, """
            cluster.name = web
            fencing {
              fence-n1 { agent = fence_ipmilan, targets = [n1], params { ip = 10.9.0.11, username = ha, password = "secret://fence" } }
              fence-n2 { agent = fence_ipmilan, targets = [n2], params { ip = 10.9.0.12, username = ha, password = "secret://fence" } }
            }
            resources {
              vip { agent = "ha:vip", params.ip = 10.0.0.100 }
              nginx { agent = "systemd:nginx" }
            }
            groups.web { members = [vip, nginx] }
            """);
}
