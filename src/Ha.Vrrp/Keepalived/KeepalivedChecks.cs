using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts keepalived's track scripts, tracked processes and tracked files to VRRP checks.</summary>
internal static class KeepalivedChecks
{
    private const string ShellOperators = "|&;<>";

    /// <summary>Converts a vrrp_script block.</summary>
    public static KeepalivedCheck OfScript(KeepalivedFile file, KeepalivedStatement script)
    {
        var check = WrittenScript(file, script);

        // keepalived's default timeout is the interval.
        if (!check.Entries.Exists(entry => entry.Item1 == "timeout")
            && check.Entries.FindLast(entry => entry.Item1 == "interval").Item2 is { } interval)
        {
            check.Entries.Add(("timeout", interval));
        }

        return check;
    }

    /// <summary>True if a check looks for the keepalived process or service, which no longer runs after the
    /// import.</summary>
    public static bool TestsKeepalived(KeepalivedStatement check) => (check.Block ?? []).Any(line =>
        line.Name is "script" or "process" && KeepalivedTokenizer.OfCommand(line.Value)
            .SelectMany(word => word.Split([' ', ';', '|', '&', '(', ')']))
            .Any(word => word is "keepalived" or "keepalived.service" or "/usr/sbin/keepalived"
                || word.EndsWith("/keepalived.pid", StringComparison.Ordinal)));

    private static KeepalivedCheck WrittenScript(KeepalivedFile file, KeepalivedStatement script) => Of(
        file, script, (statement, check) =>
        {
            switch (statement.Name)
            {
                case "script":
                    TakeCommand(file, statement, check);
                    break;
                case "interval" or "timeout" when statement.Value.Contains('.', StringComparison.Ordinal):
                    file.Note(statement, "was skipped, because it is not a whole number of seconds; keepalived ignores it too");
                    break;
                case "interval" or "timeout" when statement.Value == "0":
                    break;
                case "interval" or "timeout":
                    Add(check, statement.Name, file.Seconds(statement, statement.Value));
                    break;
                case "rise" or "fall":
                    Add(check, statement.Name, file.Number(statement, statement.Value, 1, 1000));
                    break;
                case "user":
                    Add(check, "user", HoconWriter.Text(KeepalivedFile.Account(statement)));
                    break;
                case "init_fail":
                    file.Note(statement, "is not needed, because ha runs every check once before it starts the routers that track the check");
                    break;
                default:
                    file.Drop(statement);
                    break;
            }
        });

    /// <summary>Converts a vrrp_track_process block.</summary>
    public static KeepalivedCheck OfProcess(KeepalivedFile file, KeepalivedStatement process) => Of(
        file, process, (statement, check) =>
        {
            if (statement is { Name: "process", Words.Count: > 2 })
            {
                file.LoseAt(statement, $"the line 'process {statement.Value} ...' was imported without its arguments, because ha matches a process only by name; "
                    + "to match arguments too, use a vrrp_script with 'pgrep -f'");
            }

            if (statement is not { Name: "quorum", Value: "1" })
            {
                TakeOne(file, statement, "process", statement.Value[(statement.Value.LastIndexOf('/') + 1)..], check);
            }
        });

    /// <summary>Converts a vrrp_track_file block. For keepalived, a missing file has the value 0.</summary>
    public static KeepalivedCheck OfFile(KeepalivedFile file, KeepalivedStatement tracked)
    {
        HoconValue? initial = null;
        var result = Of(
            file, tracked, (statement, check) =>
            {
                if (statement.Name != "init_file")
                {
                    TakeOne(file, statement, "file", statement.Value, check);
                    return;
                }

                initial = statement.Value is "" or "overwrite" ? null
                    : file.Number(statement, statement.Value, int.MinValue, int.MaxValue);
                if (statement.Words.Contains("overwrite"))
                {
                    file.Lose(statement, "was imported without the option 'overwrite', so ha does not reset an existing track file at startup; to reset the value, delete that file before ha starts");
                }
            },
            weight: 1);
        result.Entries.Add(("if-missing", initial ?? HoconWriter.Text("0")));
        return result;
    }

    // Handles "weight", which all kinds of check share, and passes every other statement to the callback.
    private static KeepalivedCheck Of(
        KeepalivedFile file, KeepalivedStatement block, Action<KeepalivedStatement, List<(string, HoconValue)>> take,
        int weight = 0)
    {
        var check = new KeepalivedCheck(block.Value, [], weight, false) { Source = block };
        foreach (var statement in block.Block ?? [])
        {
            if (statement.Name == "weight")
            {
                check = check.WithWeight(file, statement, statement.Words.Skip(1).ToList()) ?? check;
            }
            else
            {
                take(statement, check.Entries);
            }
        }

        return check;
    }

    private static void TakeOne(
        KeepalivedFile file, KeepalivedStatement statement, string name, string value, List<(string, HoconValue)> check)
    {
        if (statement.Name == name && check.Exists(entry => entry.Item1 == name))
        {
            file.Note(statement, $"{value} was skipped, because the same block already has an earlier '{name}' line; keepalived also ignores the repetition");
        }
        else if (statement.Name == name)
        {
            Add(check, name, HoconWriter.Text(value));
        }
        else
        {
            file.Drop(statement);
        }
    }

    /// <summary>Returns the command of a check. Checks are run without a shell, so a command with shell operators is
    /// wrapped in /bin/sh -c.</summary>
    public static HoconValue CommandOf(KeepalivedFile file, KeepalivedStatement statement)
    {
        var words = KeepalivedTokenizer.OfCommand(statement.Value);
        if (words.Any(word => word is [var letter] && ShellOperators.Contains(letter, StringComparison.Ordinal))
            || words.Any(word => word is "&&" or "||" or ">>" or "2>") || words is [['<' or '>', ..], ..])
        {
            file.LoseAt(statement, $"the command of this '{statement.Name}' line uses shell syntax, so ha runs it with /bin/sh -c; keepalived 2.2 uses no shell and treats operators such as && as plain arguments, "
                + "so results may differ; put the command in an executable file, and give that file's path instead");
            return KeepalivedFile.Texts(["/bin/sh", "-c", statement.Value]);
        }

        return KeepalivedFile.Texts(KeepalivedFile.Command(statement.Value));
    }

    // The common "killall -0 NAME" and "pidof NAME" scripts become built-in process checks.
    private static void TakeCommand(
        KeepalivedFile file, KeepalivedStatement statement, List<(string, HoconValue)> check)
    {
        // As in keepalived, an unquoted script consists of its first word only.
        var words = KeepalivedTokenizer.OfCommand(statement.Value);
        if (ProcessOf(words) is { } process)
        {
            file.NoteAt(statement, $"the command of this 'script' line is no longer run; it was converted to a built-in check that passes while a process named {process} is running");
            Add(check, "process", HoconWriter.Text(process));
        }
        else if (words.Count > 0)
        {
            Add(check, "command", CommandOf(file, statement));
        }
        else
        {
            file.Problems.Add($"{statement.Line}: script is empty; specify the absolute path of a program");
        }

        if (statement.Words.Count > 2)
        {
            file.Note(statement, $"was imported without the arguments '{string.Join(' ', statement.Words.Skip(2))}', because they are outside the quoted command; keepalived ignores them too");
        }
    }

    private static string? ProcessOf(IReadOnlyList<string> words) => words switch
    {
        ["killall" or "/usr/bin/killall" or "/bin/killall", "-0", var process] => process,
        ["pidof" or "/bin/pidof" or "/sbin/pidof", var process] => process,
        _ => null,
    };

    private static void Add(List<(string, HoconValue)> check, string name, HoconValue? value)
    {
        if (value is not null)
        {
            // As in keepalived, the last value counts.
            check.RemoveAll(entry => entry.Item1 == name);
            check.Add((name, value));
        }
    }
}
