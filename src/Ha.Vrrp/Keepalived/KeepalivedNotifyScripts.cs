using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts the notify scripts of a keepalived instance. keepalived runs a script such as notify_master, with
/// its configured arguments, when the instance enters that state. It runs the plain notify script on every state
/// change, with four extra arguments.</summary>
internal sealed class KeepalivedNotifyScripts(KeepalivedFile file)
{
    private readonly List<(string Key, HoconValue Value)> _entries = [];
    private string _user = "";

    /// <summary>Converts one notify statement.</summary>
    /// <param name="statement">The statement: a command, optionally followed by a user and a group.</param>
    /// <param name="kind">INSTANCE or GROUP.</param>
    public void Take(KeepalivedStatement statement, string kind)
    {
        var key = statement.Name switch
        {
            "notify_master" => "notify-active",
            "notify_backup" => "notify-backup",
            "notify_fault" => "notify-fault",
            "notify_stop" => "notify-stopped",
            _ => "notify",
        };
        var user = string.Join(':', statement.Words.Skip(2).Take(2));
        if (KeepalivedTokenizer.OfCommand(statement.Value).Count == 0)
        {
            file.Note(statement, "was skipped, because it specifies no script");
            return;
        }

        if (user.Length == 0 && file.DiscardsScript(statement))
        {
            return;
        }

        if (_entries.Exists(entry => entry.Key == key))
        {
            file.Lose(statement, $"was skipped, because this vrrp_instance or its sync group already has a {statement.Name} script, and ha supports only one; write one script that calls both {statement.Name} scripts");
            return;
        }

        if (_entries.Count > 0 && user != _user)
        {
            file.Lose(statement, $"runs as {(_user.Length > 0 ? _user : "the default account for scripts (setting script-user)")} instead of {(user.Length > 0 ? user : "the default account")}, "
                + "because ha runs all notify scripts of a router as one user, and an earlier notify line of this router uses that account; to choose another, set notify-user in the generated file");
        }
        else
        {
            _user = user;
        }

        if (key == "notify" && kind == "GROUP")
        {
            file.Lose(statement, "script of this sync group now gets the word INSTANCE as $1 instead of GROUP, and the name of the group's first vrrp_instance as $2 instead of the group's name; "
                + "adapt the script if it uses them");
        }

        _entries.Add((key, KeepalivedFile.Texts(KeepalivedFile.Command(statement.Value))));
        if (key == "notify")
        {
            _entries.Add(("notify-form", HoconWriter.Text("keepalived")));
        }
    }

    /// <summary>Returns the notify keys to add to the router definition. keepalived never kills a notify
    /// script, and does not pass through the backup state when it stops.</summary>
    public IEnumerable<(string, HoconValue)> Entries()
    {
        var entries = _entries.Count == 0 ? _entries : _entries.Append(("notify-timeout", HoconWriter.Text("0")));
        if (_entries.Exists(entry => entry.Key is "notify" or "notify-backup"))
        {
            entries = entries.Append(("notify-backup-on-stop", HoconWriter.Text("false")));
        }

        return _user.Length > 0 ? entries.Append(("notify-user", HoconWriter.Text(_user))) : entries;
    }
}
