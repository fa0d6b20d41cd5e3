namespace Ha.Cli;

/// <summary>Maps verbs from pcs and crmsh to the equivalent <c>ha</c> commands, for hints in usage errors.</summary>
internal static class PcsCrmHints
{
    private static readonly (string Old, string New)[] s_verbs =
    [
        ("standby", "ha node drain NODE"),
        ("unstandby", "ha node undrain NODE"),
        ("online", "ha node undrain NODE"),
        ("crm_mon", "ha status"),
        ("resource", "ha move|start|stop|cleanup RESOURCE"),
        ("migrate", "ha move RESOURCE --to NODE"),
        ("ban", "ha move RESOURCE"),
        ("failcount", "ha why RESOURCE"),
        ("clear", "ha cleanup RESOURCE"),
        ("refresh", "ha cleanup RESOURCE"),
        ("fence", "ha node fence NODE"),
        ("confirm", "ha node confirm-off NODE"),
        ("enable", "ha start RESOURCE"),
        ("disable", "ha stop RESOURCE"),
        ("load", "ha apply FILE"),
        ("push", "ha apply FILE"),
        ("verify", "ha check FILE"),
        ("explain", "ha why RESOURCE"),
        ("maintenance", "ha pause"),
        ("stonith", "ha fence"),
        ("cluster init", "ha cluster make NAME=ADDRESS..."),
        ("cluster create", "ha cluster make NAME=ADDRESS..."),
        ("cluster setup", "ha cluster make NAME=ADDRESS..."),
        ("cluster start", "systemctl start ha"),
        ("cluster destroy", "ha cluster dissolve"),
        ("cluster backup", "ha backup FILE"),
        ("config backup", "ha backup FILE"),
        ("config edit", "ha config show --out FILE', edit FILE, and run 'ha apply FILE"),
        ("constraint", "ha apply FILE"),
        ("unmanage", "ha pause RESOURCE"),
        ("manage", "ha resume RESOURCE"),
        ("secret get", "ha secret list"),
        ("cluster status", "ha status"),
        ("node list", "ha status"),
        ("node status", "ha status"),
        ("config init", "ha init RECIPE"),
        ("fence list", "ha agent list fence_"),
        ("fence describe", "ha agent describe AGENT"),
    ];

    /// <summary>Returns an error message suffix that names the equivalent command, or an empty string if the verb is
    /// unknown.</summary>
    public static string Hint(string parent, IEnumerable<string> args)
    {
        var first = args.FirstOrDefault(arg => !arg.StartsWith('-'));
        foreach (var (old, instead) in s_verbs)
        {
            if (string.Equals(old, first, StringComparison.OrdinalIgnoreCase) || old == $"{parent} {first}")
            {
                return $" Use '{instead}' instead.{NoteOn(old)}";
            }
        }

        return "";
    }

    private static string NoteOn(string verb) => verb switch
    {
        "constraint" => " FILE is your cluster.conf, in which you define the constraints.",
        "config init" => " RECIPE is the kind of service to create a configuration for (see 'ha init --help').",
        "fence list" => " It lists the agents whose names contain 'fence_'.",
        _ => "",
    };
}
