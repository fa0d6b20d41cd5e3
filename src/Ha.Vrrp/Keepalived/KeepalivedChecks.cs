using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts keepalived's track scripts, tracked processes and tracked files to VRRP checks.</summary>
internal static class KeepalivedChecks
{
    private const string ShellOperators = "|&;<>";

    /// <summary>Converts a vrrp_script block.</summary>
    public static KeepalivedCheck OfScript(KeepalivedFile file, KeepalivedStatement script) => Of(
        file, script, (statement, check) =>
        {
            switch (statement.Name)
            {
                case "script":
                    TakeCommand(file, statement, check);
                    break;
                case "interval" or "timeout" when statement.Value.Contains('.', StringComparison.Ordinal):
                    file.Note(statement, "was left out, as keepalived does it: it is no whole number of seconds");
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
                    file.Note(statement, "is not needed: every check runs once before its routers start");
                    break;
                default:
                    file.Note(statement, "was left out");
                    break;
            }
        });

    /// <summary>Converts a vrrp_track_process block.</summary>
    public static KeepalivedCheck OfProcess(KeepalivedFile file, KeepalivedStatement process) => Of(
        file, process, (statement, check) =>
            TakeOne(file, statement, "process", statement.Value[(statement.Value.LastIndexOf('/') + 1)..], check));

    /// <summary>Converts a vrrp_track_file block.</summary>
    public static KeepalivedCheck OfFile(KeepalivedFile file, KeepalivedStatement tracked) => Of(
        file, tracked, (statement, check) =>
            TakeOne(file, statement, "file", statement.Value, check), weight: 1);

    // Handles "weight", which all kinds of check share, and passes every other statement to the callback.
    private static KeepalivedCheck Of(
        KeepalivedFile file, KeepalivedStatement block, Action<KeepalivedStatement, List<(string, HoconValue)>> take,
        int weight = 0)
    {
        var check = new KeepalivedCheck(block.Value, [], weight, false);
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
        if (statement.Name == name)
        {
            Add(check, name, HoconWriter.Text(value));
        }
        else
        {
            file.Note(statement, "was left out");
        }
    }

    // Checks are run without a shell, so a command with shell operators is wrapped in /bin/sh -c. The common "killall
    // -0 NAME" and "pidof NAME" scripts become built-in process checks.
    private static void TakeCommand(
        KeepalivedFile file, KeepalivedStatement statement, List<(string, HoconValue)> check)
    {
        // As in keepalived, an unquoted script consists of its first word only.
        var text = statement.Value;
        var words = KeepalivedTokenizer.OfCommand(text);
        if (ProcessOf(words) is { } process)
        {
            file.Note(statement, $"looks for the process {process} itself, without a program");
            Add(check, "process", HoconWriter.Text(process));
        }
        else if (words.Any(word => word is [var letter] && ShellOperators.Contains(letter, StringComparison.Ordinal))
            || words.Any(word => word is "&&" or "||" or ">>" or "2>"))
        {
            file.Note(statement, "needs a shell, and names it now");
            Add(check, "command", KeepalivedFile.Texts(["/bin/sh", "-c", text]));
        }
        else if (words.Count > 0)
        {
            Add(check, "command", KeepalivedFile.Texts(KeepalivedFile.Command(text)));
        }
        else
        {
            file.Problems.Add($"{statement.Line}: script is empty; write the whole path of a program");
        }

        if (statement.Words.Count > 2)
        {
            file.Note(statement, $"has words outside of its quotes, which keepalived leaves out, too: {string.Join(' ', statement.Words.Skip(2))}");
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
            check.Add((name, value));
        }
    }
}
