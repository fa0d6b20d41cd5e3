using System.Globalization;
using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Keepalived;

/// <summary>Accumulates the settings, checks, routers and errors found while a keepalived.conf is imported.</summary>
internal sealed class KeepalivedFile(
    string node, List<string> notes, IReadOnlyList<KeepalivedStatement> statements, bool hasDefaultUser)
{
    // Line numbers cannot order statements, because all lines of an included file have the same one.
    private readonly Dictionary<KeepalivedStatement, int> _positions =
        statements.Index().ToDictionary(pair => pair.Item, pair => pair.Index);

    private readonly ILookup<(string Keyword, string Name), KeepalivedStatement> _blocks =
        statements.ToLookup(statement => (statement.Name, statement.Value));

    private readonly Dictionary<string, KeepalivedGroup> _groupOfRouter = [];
    private readonly HashSet<string> _reportedOnce = [];

    /// <summary>The names of all instances, including those that are not converted yet.</summary>
    public HashSet<string> InstanceNames { get; } =
        [.. statements.Where(statement => statement.Name == "vrrp_instance").Select(statement => statement.Value)];

    public string Node => node;

    /// <summary>True if the block of an instance, converted or not, has a statement with this name.</summary>
    public bool HasStatement(string instance, string name) =>
        Blocks("vrrp_instance", instance).Any(statement => (statement.Block ?? []).Any(line => line.Name == name));

    /// <summary>The global vrrp_version: the default for instances without a version of their own.</summary>
    public int Version { get; set; } = 2;

    public string AnnounceDelay { get; set; } = "";

    public string AnnounceCount { get; set; } = "";

    public string AnnounceRefresh { get; set; } = "";

    public string MailServer { get; set; } = "";

    public string MailFrom { get; set; } = "";

    public string Fifo { get; set; } = "";

    /// <summary>The account that keepalived's global script_user setting names, as USER or USER:GROUP; empty if it is
    /// not set.</summary>
    public string ScriptUser { get; set; } = "";

    /// <summary>True if enable_script_security is set. keepalived ignores a value after it.</summary>
    public bool HasScriptSecurity { get; set; }

    public List<string> MailTo { get; } = [];

    public List<string> Problems { get; } = [];

    public List<string> Losses { get; } = [];

    /// <summary>True if smtp_alert is set anywhere. Without it, keepalived sends no mail.</summary>
    public bool SendsMail { get; private set; }

    public HoconValue? StartupDelay { get; set; }

    public OrderedDictionary<string, KeepalivedCheck> Checks { get; } = [];

    /// <summary>The names of the checks that a router tracks. keepalived runs no others.</summary>
    public HashSet<string> Tracked { get; } = new(StringComparer.Ordinal);

    public OrderedDictionary<string, HoconObject> Routers { get; } = [];

    public OrderedDictionary<string, KeepalivedGroup> Groups { get; } = [];

    public OrderedDictionary<string, (KeepalivedStatement Source, HoconObject Body)> Balancers { get; } = [];

    /// <summary>The addresses of all virtual servers with direct routing, converted or not.</summary>
    public HashSet<IPAddress> DirectAddresses => field ??= KeepalivedVirtualServer.DirectAddresses(statements);

    /// <summary>Returns the virtual_server_group with a name; null if there is none.</summary>
    public KeepalivedStatement? VirtualServerGroup(string name) => Blocks("virtual_server_group", name).FirstOrDefault();

    /// <summary>Returns the top-level statements with a keyword and a name.</summary>
    public IEnumerable<KeepalivedStatement> Blocks(string keyword, string name) => _blocks[(keyword, name)];

    public void AddGroup(KeepalivedGroup group)
    {
        Groups.Add(group.Name, group);
        foreach (var router in group.Routers)
        {
            _groupOfRouter.TryAdd(router, group);
        }
    }

    /// <summary>Returns the first sync group that lists an instance; null if there is none.</summary>
    public KeepalivedGroup? GroupOf(string instance) => _groupOfRouter.GetValueOrDefault(instance);

    /// <summary>Returns a file whose messages are discarded, for converting a block again.</summary>
    public KeepalivedFile Scratch() =>
        new(node, [], [], hasDefaultUser) { ScriptUser = ScriptUser, HasScriptSecurity = HasScriptSecurity };

    public void NoteOnce(KeepalivedStatement statement, string what)
    {
        if (_reportedOnce.Add($"{statement.Line}: {statement.Name} {what}"))
        {
            Note(statement, what);
        }
    }

    public void LoseOnce(KeepalivedStatement statement, string what)
    {
        if (_reportedOnce.Add($"{statement.Line}: {statement.Name} {what}"))
        {
            Lose(statement, what);
        }
    }

    public void Note(KeepalivedStatement statement, string what) => notes.Add($"{statement.Line}: {statement.Name} {what}");

    /// <summary>Reports that the imported routers behave differently, because of something that cannot be
    /// imported.</summary>
    public void Lose(KeepalivedStatement statement, string what) => Losses.Add($"{statement.Line}: {statement.Name} {what}");

    /// <summary>Adds a note whose text names its own subject, for a line that does not start with a keyword.</summary>
    public void NoteAt(KeepalivedStatement statement, string text) => notes.Add($"{statement.Line}: {text}");

    /// <summary>Like <see cref="Lose"/>, with a text that names its own subject.</summary>
    public void LoseAt(KeepalivedStatement statement, string text) => Losses.Add($"{statement.Line}: {text}");

    /// <summary>True if one top-level statement comes before another in the file.</summary>
    public bool IsBefore(KeepalivedStatement first, KeepalivedStatement second) =>
        _positions[first] < _positions[second];

    /// <summary>Reports a problem and returns true if keepalived discards a script that names no user of its own,
    /// because it finds no user to run it as. ha would run that script as root.</summary>
    public bool DiscardsScript(KeepalivedStatement script)
    {
        if (hasDefaultUser || ScriptUser.Length > 0 || !HasScriptSecurity)
        {
            return false;
        }

        LoseAt(script, $"'{string.Join(' ', script.Words.Take(2))}' was not imported, because enable_script_security is set and this host has no user keepalived_script to run the script as; "
            + "keepalived does not run this script either; set script_user, or remove the script");
        return true;
    }

    /// <summary>Adds a note for each check that no router tracks. Call after all instances are converted.</summary>
    public void NoteUntrackedChecks()
    {
        foreach (var same in Checks.Values.Where(check => check.Source is not null).GroupBy(check => check.Source!)
            .Where(same => !same.Any(check => Tracked.Contains(check.Name))))
        {
            Note(same.Key, $"{same.Key.Value} was skipped, because no vrrp_instance or sync group tracks it");
        }
    }

    /// <summary>Handles a statement that has no setting of its own here.</summary>
    public void Drop(KeepalivedStatement statement)
    {
        if (statement.Name is "smtp_alert" or "smtp_alert_vrrp")
        {
            SendsMail |= !BooleanText.IsFalse(statement.Value);
        }
        else if (statement.Name == "lvs_timeouts")
        {
            Note(statement, "was skipped; direct routing remembers an idle flow for 15 minutes (UDP: 2), and NAT uses the timeouts in the sysctls net.netfilter.nf_conntrack_*");
        }
        else if (statement.Name.StartsWith("lvs_sync_daemon", StringComparison.Ordinal))
        {
            Lose(statement, "was skipped, so IPVS connections are no longer synchronized between hosts, and NAT connections end at a failover; ha has no equivalent, so remove this setting if that is acceptable");
        }
        else if (statement.Name is "vrrp_higher_prio_send_advert" or "higher_prio_send_advert")
        {
            if (BooleanText.IsFalse(statement.Value))
            {
                Note(statement, "was skipped; an outranked router always sends a last advertisement, so that the winner corrects the clients' ARP caches");
            }
        }
        else if (KeepalivedImport.IsMinor(statement.Name))
        {
            Note(statement, "was skipped; it does not affect which host holds a virtual IP");
        }
        else if (!KeepalivedImport.IsHarmless(statement.Name))
        {
            Lose(statement, "is not supported and was skipped; remove it if you do not need it");
        }
    }

    /// <summary>Parses a number of seconds, which may have a fraction and must be below 100,000.</summary>
    public static bool TrySeconds(string text, out decimal seconds) =>
        decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out seconds)
        && seconds < 100_000;

    /// <summary>Converts a keepalived number of seconds to a HOCON duration. Records an error and returns null if the
    /// text is invalid.</summary>
    public HoconValue? Seconds(KeepalivedStatement statement, string text)
    {
        if (TrySeconds(text, out var seconds))
        {
            return HoconWriter.Text(HoconUnits.Show(TimeSpan.FromMilliseconds((double)(seconds * 1000))));
        }

        Problems.Add($"{statement.Line}: {statement.Name} is '{text}'; use a number of seconds, without a unit");
        return null;
    }

    /// <summary>Parses an integer in the given inclusive range. Records an error and returns null if the text is
    /// invalid.</summary>
    public HoconValue? Number(KeepalivedStatement statement, string text, int min, int max)
    {
        if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max)
        {
            return HoconWriter.Text(number.ToString(CultureInfo.InvariantCulture));
        }

        Problems.Add($"{statement.Line}: {statement.Name} is '{text}'; use a number from {min} to {max}");
        return null;
    }

    /// <summary>Converts "user USER [GROUP]" to USER:GROUP.</summary>
    public static string Account(KeepalivedStatement statement) => string.Join(':', statement.Words.Skip(1).Take(2));

    /// <summary>Splits a command into arguments. A program without an absolute path is run through /usr/bin/env, so
    /// that PATH is searched at run time.</summary>
    public static IReadOnlyList<string> Command(string text) => KeepalivedTokenizer.OfCommand(text) switch
    {
        [['/', ..], ..] words => words,
        var words => ["/usr/bin/env", .. words],
    };

    public static HoconValue Texts(IEnumerable<string> texts) => HoconWriter.List(texts.Select(HoconWriter.Text));

    /// <summary>Returns the complete converted configuration.</summary>
    public HoconObject ToHocon()
    {
        List<(string, HoconValue)> vrrp = [];
        if (ScriptUser.Length > 0)
        {
            vrrp.Add(("script-user", HoconWriter.Text(ScriptUser)));
        }

        if (Checks.Values.Where(check => Tracked.Contains(check.Name)).ToList() is [_, ..] checks)
        {
            vrrp.Add(("checks", HoconWriter.Object(checks.Select(item => (item.Name, (HoconValue)item.ToHocon())))));
        }

        vrrp.Add(("routers", HoconWriter.Object(Routers.Select(item => (item.Key, (HoconValue)item.Value)))));
        if (Groups.Count > 0)
        {
            vrrp.Add(("sync-groups", HoconWriter.Object(Groups.Values.Select(item => (
                item.Name, (HoconValue)HoconWriter.Object([("routers", Texts(item.Routers))]))))));
        }

        List<(string, HoconValue)> alerts = [];
        if (Fifo.Length > 0)
        {
            alerts.Add(("fifo", HoconWriter.Text(Fifo)));
        }

        if (SendsMail && MailServer.Length > 0 && MailFrom.Length > 0 && MailTo.Count > 0)
        {
            alerts.Add(("smtp-server", HoconWriter.Text(MailServer)));
            alerts.Add(("smtp-from", HoconWriter.Text(MailFrom)));
            alerts.Add(("smtp-to", Texts(MailTo)));
        }

        if (alerts.Count > 0)
        {
            vrrp.Add(("alerts", HoconWriter.Object(alerts)));
        }

        List<(string, HoconValue)> root = Routers.Count > 0 ? [("vrrp", HoconWriter.Object(vrrp))] : [];
        if (Balancers.Count > 0)
        {
            root.Add(("balancers", HoconWriter.Object(Balancers.Select(item => (item.Key, (HoconValue)item.Value.Body)))));
        }

        return HoconWriter.Object(root);
    }
}
