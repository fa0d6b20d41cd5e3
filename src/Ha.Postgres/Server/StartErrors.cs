namespace Ha.Postgres.Server;

/// <summary>Finds the reason for a server's exit in its output.</summary>
internal static class StartErrors
{
    private static readonly string[] s_severities = ["FATAL: ", "PANIC: ", "DETAIL: "];

    /// <summary>Returns the last two messages that explain an exit; empty if there are none.</summary>
    public static string In(IReadOnlyList<string> lines)
    {
        // In every language, two spaces follow a severity. Output without any is from before the server's logging was
        // set up, such as a missing configuration file or library.
        if (!lines.Any(line => line.Contains(":  ", StringComparison.Ordinal)) && !lines.Any(line => At(line) >= 0))
        {
            return string.Join(' ', lines.Where(line => line.Length > 0).TakeLast(2));
        }

        var messages = new List<string>();
        var lastNote = "";
        foreach (var line in lines)
        {
            // Connections that arrive during startup are refused with FATAL too.
            if (At(line) is >= 0 and var at && !line.Contains("the database system is", StringComparison.Ordinal))
            {
                // The faulty setting is named only in the message before.
                var cause = line.EndsWith("contains errors", StringComparison.Ordinal) ? lastNote : "";
                messages.Add(cause + line[at..]);
            }
            else if (line.IndexOf("LOG: ", StringComparison.Ordinal) is >= 0 and var note)
            {
                lastNote = $"{line[note..]} ";
            }
        }

        return string.Join(' ', messages.TakeLast(2));
    }

    private static int At(string line) => s_severities.Max(word => line.IndexOf(word, StringComparison.Ordinal));
}
