using System.Globalization;
using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>The result of importing a keepalived.conf.</summary>
/// <param name="Text">A configuration file for <c>ha vrrp run</c>; empty if the input has no virtual router.</param>
/// <param name="Notes">Statements that were dropped or changed, each as "LINE: message".</param>
/// <param name="Problems">Errors that must be fixed before the result can be used.</param>
public sealed record KeepalivedResult(string Text, IReadOnlyList<string> Notes, IReadOnlyList<string> Problems);

/// <summary>Converts a keepalived configuration to a virtual router configuration file: instances, sync groups,
/// scripts, and tracked files and processes. Load balancing and its health checkers are not supported and are reported
/// as dropped.</summary>
public static class KeepalivedImport
{
    // The keepalived keywords that are dropped without a note. Each either enables behavior that is always on in
    // HaCluster, or tunes a feature that HaCluster does not have.
    private static readonly HashSet<string> s_harmless = new(StringComparer.Ordinal)
    {
        "router_id", "dynamic_interfaces", "vrrp_rt_priority", "vrrp_priority",
        "vrrp_no_swap", "vrrp_rlimit_rttime", "vrrp_garp_interval", "vrrp_gna_interval", "vrrp_version", "debug", "state",
        "smtp_alert", "smtp_connect_timeout", "max_auto_priority", "vrrp_skip_check_adv_addr",
        "vmac_xmit_base", "accept", "native_ipv6", "checker_priority", "default_interface", "process_names",
    };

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

        var file = new KeepalivedFile(node, notes);
        // Process statements in dependency order, not file order: instances refer to globals, checks and sync groups.
        foreach (var statement in statements.OrderBy(RankOf))
        {
            Take(file, statement);
        }

        return new KeepalivedResult(
            file.Routers.Count == 0 ? "" : HoconWriter.Document(file.ToHocon()), Sorted(notes),
            file.Routers.Count == 0 ? ["1: there is no vrrp_instance in it"] : Sorted(file.Problems));
    }

    private static List<string> Sorted(IEnumerable<string> lines) =>
        [.. lines.OrderBy(line => int.Parse(line.Split(':')[0], CultureInfo.InvariantCulture))];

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
            case "vrrp_script":
                AddCheck(file, statement, KeepalivedChecks.OfScript(file, statement));
                break;
            case "vrrp_track_process" or "track_process":
                AddCheck(file, statement, KeepalivedChecks.OfProcess(file, statement));
                break;
            case "vrrp_track_file" or "track_file":
                AddCheck(file, statement, KeepalivedChecks.OfFile(file, statement));
                break;
            case "vrrp_sync_group":
                TakeGroup(file, statement);
                break;
            case "vrrp_instance":
                file.Routers.Add((statement.Value, KeepalivedInstance.Of(file, statement)));
                break;
            default:
                file.Note(statement, statement.Name is "virtual_server" or "virtual_server_group" or "bfd_instance"
                    ? "is no virtual router, and has no counterpart here; it was left out"
                    : "was left out");
                break;
        }
    }

    // Adds the check, unless it names no script, process or file. keepalived ignores such a check too.
    private static void AddCheck(KeepalivedFile file, KeepalivedStatement statement, KeepalivedCheck check)
    {
        if (check.Entries.Exists(entry => entry.Item1 is "command" or "process" or "file"))
        {
            file.Checks.Add(check);
        }
        else
        {
            file.Note(statement, $"{check.Name} was left out: it does not say what it looks at");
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
                    file.Note(statement, "holds always here: as root runs only what root alone can change");
                    break;
                case "notify_fifo" or "vrrp_notify_fifo":
                    file.Fifo = statement.Value;
                    file.Note(statement, "gets lines of another form here: router \"NAME\" FROM TO PRIORITY \"CAUSE\"");
                    break;
                default:
                    file.NoteUnless(s_harmless, statement);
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
                default:
                    file.NoteUnless(s_harmless, statement);
                    break;
            }
        }

        file.Groups.Add(new KeepalivedGroup(group.Value, routers, hasWeights, tracks, notifyStatements));
    }

    /// <summary>True if the keyword can be dropped without a note to the user.</summary>
    internal static bool IsHarmless(string name) => s_harmless.Contains(name);
}
