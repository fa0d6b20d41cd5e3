using System.Globalization;
using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>The result of importing a keepalived.conf.</summary>
/// <param name="Text">A configuration file for <c>ha vrrp run</c>; empty if the input has nothing to run.</param>
/// <param name="Notes">Differences that need no change of the file, each as "LINE: message".</param>
/// <param name="Problems">Errors, and dropped statements that change the behavior. They must be dealt with before the
/// result is used.</param>
public sealed record KeepalivedResult(string Text, IReadOnlyList<string> Notes, IReadOnlyList<string> Problems)
{
    /// <summary>The problems that are dropped statements. If there are no others, the text is a valid file.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];
}

/// <summary>Converts a keepalived configuration to a virtual router configuration file: instances, sync groups,
/// scripts, tracked files and processes, and virtual servers.</summary>
public static class KeepalivedImport
{
    // The keepalived keywords that are dropped without a note. Each either enables behavior that is always on in
    // HaCluster, or tunes a feature that HaCluster does not have.
    private static readonly HashSet<string> s_harmless = new(StringComparer.Ordinal)
    {
        "router_id", "dynamic_interfaces", "vrrp_rt_priority", "vrrp_priority",
        "vrrp_no_swap", "vrrp_rlimit_rttime", "vrrp_version", "debug", "state",
        "smtp_connect_timeout", "max_auto_priority", "vrrp_skip_check_adv_addr",
        "accept", "native_ipv6", "checker_priority", "default_interface", "process_names",
        "no_virtual_ipaddress", "checker_no_swap", "skip_check_adv_addr",
    };

    // Keywords with these prefixes are dropped with a note. They tune announcements, logging, scheduling or the load
    // balancer, and do not affect which host has an address. Dropping any other keyword is a problem.
    private static readonly string[] s_minorPrefixes =
    [
        "lvs_", "checker_", "bfd_priority", "bfd_no_swap", "bfd_rt", "garp_", "vrrp_garp_", "vrrp_gna_", "vrrp_netlink_", "vrrp_rx_bufs",
        "vrrp_cpu_", "vrrp_rlimit", "process_monitor_", "process_name", "vrrp_process_name", "kernel_rx_buf_size",
        "min_auto_priority", "smtp_helo_name", "no_email_faults", "vrrp_iptables", "vrrp_ipsets", "nftables", "linkbeat_",
        "promote_secondaries", "umask", "tmp_config_directory", "log_unknown_vrids", "vrrp_lower_prio_no_advert",
        "lower_prio_no_advert", "vrrp_check_unicast_src",
        "check_unicast_src", "vrrp_min_garp", "use_pid_dir",
    ];

    /// <summary>Imports a keepalived.conf without reading included files.</summary>
    /// <param name="text">The content of keepalived.conf.</param>
    /// <param name="node">The name of the host that the file belongs to.</param>
    public static KeepalivedResult Of(string text, string node) => Of(text, node, KeepalivedSource.Of(node));

    /// <summary>Imports a keepalived.conf, using <paramref name="source"/> to resolve includes and @
    /// conditions.</summary>
    public static KeepalivedResult Of(string text, string node, KeepalivedSource source)
    {
        var notes = new List<string>();
        var statements = KeepalivedParser.Read(text, source, notes, out var problem);
        if (problem.Length > 0)
        {
            return new KeepalivedResult("", Sorted(notes), [problem]);
        }

        // These notes can explain a missing instance, such as one about an include that matches no file.
        var syntaxNotes = Sorted(notes);
        var file = new KeepalivedFile(node, notes, statements, source.HasDefaultUser);

        // Process statements in dependency order, not file order: instances refer to globals, checks and sync groups.
        foreach (var statement in statements.OrderBy(RankOf))
        {
            Take(file, statement);
        }

        if (file.Routers.Count == 0 && file.Balancers.Count == 0)
        {
            return new KeepalivedResult(
                "", Sorted(notes), ["1: the file contains no vrrp_instance", .. syntaxNotes, .. Sorted(file.Losses).Where(IsOfVirtualServer)]);
        }

        file.NoteUntrackedChecks();
        var imported = HoconWriter.Document(file.ToHocon());

        // A problem that is already reported would be found again.
        var problems = file.Problems.Count > 0 ? file.Problems : KeepalivedValidation.Problems(imported, file);
        return new KeepalivedResult(imported, Sorted(notes), Sorted(problems.Concat(file.Losses)))
        {
            Losses = Sorted(file.Losses),
        };
    }

    private static List<string> Sorted(IEnumerable<string> lines) =>
        [.. lines.OrderBy(line => int.Parse(line.Split(':')[0], CultureInfo.InvariantCulture))];

    private static bool IsOfVirtualServer(string line) => line.Split(' ')[1] is "virtual_server" or "real_server";

    private static int RankOf(KeepalivedStatement statement) => statement.Name switch
    {
        "global_defs" => 0,
        "vrrp_sync_group" => 2,
        "vrrp_instance" => 3,
        _ => 1,
    };

    private static void Take(KeepalivedFile file, KeepalivedStatement statement)
    {
        switch (statement.Name)
        {
            case "global_defs":
                TakeGlobals(file, statement.Block ?? []);
                break;
            case "vrrp_script" or "vrrp_track_process" or "track_process" or "vrrp_track_file" or "track_file"
                when statement.Value.Length == 0:
                file.Problems.Add($"{statement.Line}: {statement.Name} has no name; add one before the {{");
                break;
            case "vrrp_script":
                AddCheck(file, statement, KeepalivedChecks.OfScript(file, statement));
                break;
            case "vrrp_track_process" or "track_process":
                AddCheck(file, statement, KeepalivedChecks.OfProcess(file, statement));
                break;
            case "vrrp_track_file" or "track_file":
                AddCheck(file, statement, KeepalivedChecks.OfFile(file, statement));
                break;
            case "vrrp_instance" when file.Routers.ContainsKey(statement.Value):
            case "vrrp_sync_group" when file.Groups.ContainsKey(statement.Value):
                file.Problems.Add($"{statement.Line}: {statement.Name} {statement.Value} is defined twice; rename or remove one");
                break;
            case "vrrp_sync_group":
                TakeGroup(file, statement);
                break;
            case "vrrp_instance":
                file.Routers.Add(statement.Value, KeepalivedInstance.Of(file, statement));
                break;
            case "virtual_server":
                KeepalivedVirtualServer.Take(file, statement);
                break;
            case "virtual_server_group":
                break;
            case "static_ipaddress" or "static_routes" or "static_rules" when statement.Block is [_, ..]:
                file.Lose(statement, "was skipped, because ha does not manage static addresses, routes or rules; move its entries to the host's network configuration");
                break;
            case "static_ipaddress" or "static_routes" or "static_rules":
                break;
            default:
                file.Drop(statement);
                break;
        }
    }

    // Adds the check, unless it names no script, process or file. keepalived ignores such a check too.
    private static void AddCheck(KeepalivedFile file, KeepalivedStatement statement, KeepalivedCheck check)
    {
        if (file.Checks.ContainsKey(check.Name))
        {
            file.Problems.Add($"{statement.Line}: the check {check.Name} is defined twice; rename or remove one");
        }
        else if (!check.Entries.Exists(entry => entry.Item1 == "user")
            && statement.Block?.FirstOrDefault(line => line.Name == "script") is { } script
            && file.DiscardsScript(script))
        {
            return;
        }
        else if (KeepalivedChecks.TestsKeepalived(statement))
        {
            file.Lose(statement, $"{check.Name} was skipped, because it refers to the keepalived process or service, and would always fail once ha replaces keepalived");
        }
        else if (check.Entries.Exists(entry => entry.Item1 is "command" or "process" or "file"))
        {
            file.Checks.Add(check.Name, check);
        }
        else
        {
            file.Note(statement, $"{check.Name} was skipped, because it specifies no script, process or file");
        }
    }

    private static void TakeGlobals(KeepalivedFile file, IReadOnlyList<KeepalivedStatement> block)
    {
        foreach (var statement in block)
        {
            switch (statement.Name)
            {
                case "vrrp_version":
                    file.Version = statement.Value == "3" ? 3 : 2;
                    break;
                case "notification_email":
                    file.MailTo.AddRange((statement.Block ?? []).Select(line => line.Name));
                    break;
                case "notification_email_from":
                    file.MailFrom = statement.Value;
                    break;
                case "smtp_server":
                    file.MailServer = statement.Words.Count > 2 ? $"{statement.Value}:{statement.Words[2]}" : statement.Value;
                    break;
                case "vrrp_garp_master_delay":
                    file.AnnounceDelay = statement.Value;
                    break;
                case "vrrp_garp_master_repeat":
                    file.AnnounceCount = statement.Value;
                    break;
                case "vrrp_garp_master_refresh":
                    file.AnnounceRefresh = statement.Value;
                    break;
                case "script_user":
                    file.ScriptUser = KeepalivedFile.Account(statement);
                    break;
                case "enable_script_security":
                    file.HasScriptSecurity = true;
                    file.Note(statement, "is always in effect in ha, so the generated file needs no such setting; ha runs a script as root only if root alone can modify the script");
                    break;
                case "notify_fifo" or "vrrp_notify_fifo":
                    file.Fifo = statement.Value;
                    file.Lose(statement, "was imported, but ha writes lines in a different format than keepalived; change the program that reads the FIFO to expect: router \"NAME\" OLD_ROLE NEW_ROLE PRIORITY \"CAUSE\"");
                    break;
                case "vrrp_startup_delay":
                    file.StartupDelay = file.Seconds(statement, statement.Value);
                    break;
                case "vrrp_strict":
                    file.Lose(
                        statement, "was skipped, because ha has no strict mode. Unlike keepalived in that mode, ha does not ignore auth_pass, and does not drop packets addressed to the virtual IPs. "
                        + "To drop those packets, set accept = false on each router in the generated file. If you do not need strict mode, remove vrrp_strict from keepalived.conf and import again");
                    break;
                default:
                    file.Drop(statement);
                    break;
            }
        }
    }

    private static void TakeGroup(KeepalivedFile file, KeepalivedStatement group)
    {
        var routers = new List<string>();
        var (tracks, notifyStatements, hasWeights) =
            (new List<KeepalivedStatement>(), new List<KeepalivedStatement>(), false);
        foreach (var statement in group.Block ?? [])
        {
            switch (statement.Name)
            {
                case "group":
                    routers.AddRange(statement.Words.Skip(1));
                    routers.AddRange((statement.Block ?? []).SelectMany(line => line.Words));
                    break;
                case "notify" or "notify_master" or "notify_backup" or "notify_fault" or "notify_stop":
                    notifyStatements.Add(statement);
                    break;
                case "track_script" or "track_interface" or "track_file" or "track_process":
                    tracks.Add(statement);
                    break;
                case "sync_group_tracking_weight" or "global_tracking":
                    hasWeights = true;
                    break;
                case var name when file.InstanceNames.Contains(name):
                    file.NoteAt(statement, $"vrrp_instance {name} was not added to the sync group {group.Value}, because its name is written outside the 'group' block; keepalived ignores that line too");
                    break;
                default:
                    file.Drop(statement);
                    break;
            }
        }

        foreach (var name in routers.Where(name => !file.InstanceNames.Contains(name)))
        {
            file.Note(group, $"{group.Value} was imported without {name}, which is not a vrrp_instance; keepalived ignores it too");
        }

        if (routers.Where(file.InstanceNames.Contains).Distinct().ToList() is [_, ..] known)
        {
            file.AddGroup(new KeepalivedGroup(group, known, hasWeights, tracks, notifyStatements));
        }
    }

    /// <summary>True if the keyword can be dropped without a note to the user.</summary>
    internal static bool IsHarmless(string name) => s_harmless.Contains(name);

    /// <summary>True if dropping the keyword deserves a note, but is not a problem.</summary>
    internal static bool IsMinor(string name) =>
        s_minorPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
