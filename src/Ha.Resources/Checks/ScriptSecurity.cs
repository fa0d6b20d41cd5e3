using Ha.Hocon;

namespace Ha.Resources.Checks;

/// <summary>Checks that only root can modify the code that a command is about to run as root: its
/// <see cref="CommandFiles"/>, and every directory on their paths.</summary>
internal static class ScriptSecurity
{
    private const int MaxLinks = 40;

    /// <summary>Returns a description of the first path that a non-root user can modify, or null if there is
    /// none.</summary>
    /// <param name="command">The executable's absolute path, followed by its arguments.</param>
    public static string? Problem(IReadOnlyList<string> command, uint trustedUser = 0) =>
        FirstUnsafe(command, trustedUser)?.Problem;

    /// <summary>Like <see cref="Problem"/>, and also returns the owner of that path.</summary>
    public static (string Problem, uint Owner)? FirstUnsafe(IReadOnlyList<string> command, uint trustedUser = 0) =>
        CommandFiles.Of(command).Distinct().Select(path => ProblemOf(path, trustedUser))
            .FirstOrDefault(problem => problem is not null);

    /// <summary>True if only root can modify the file itself, whatever it runs.</summary>
    public static bool IsProgramSafe(string path) => ProblemOf(path, 0) is null;

    /// <summary>Returns the command that env would execute, with its program looked up in the scripts' PATH. Other
    /// commands are returned unchanged.</summary>
    public static IReadOnlyList<string> WithoutEnv(IReadOnlyList<string> command)
    {
        if (Path.GetFileName(command[0]) != "env")
        {
            return command;
        }

        // Options such as -u take an argument, so the first word that names an executable is the program.
        var words = command.Skip(1).SkipWhile(
            word => word.StartsWith('-') || word.Contains('=', StringComparison.Ordinal)).ToList();
        var at = command[1 % command.Count].StartsWith('-') ? words.FindIndex(word => Find(word) is not null) : 0;
        return words.Count == 0 || at < 0 ? command : [Find(words[at]) ?? words[at], .. words.Skip(at + 1)];
    }

    private static string? Find(string program) => program.Contains('/', StringComparison.Ordinal)
        ? File.Exists(program) ? Path.GetFullPath(program) : null
        : CommandFiles.InSearchPath(program);

    private static (string, uint)? ProblemOf(string path, uint trustedUser)
    {
        var links = 0;
        var done = "/";
        var rest = new Stack<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse());
        while (rest.TryPop(out var name))
        {
            if (name is "." or "..")
            {
                done = name is "." ? done : Path.GetDirectoryName(done) ?? "/";
                continue;
            }

            var next = Path.Combine(done, name);
            if (FileStat.Of(next) is not { } facts)
            {
                // A missing file is not a security problem, and running it reports its own error.
                return null;
            }

            if (WriterOf(facts, trustedUser) is { } writer)
            {
                return ($"{next} can be modified by {writer}", facts.UserId);
            }

            if (facts.Kind != FileKind.Link)
            {
                done = next;
                continue;
            }

            var target = new FileInfo(next).LinkTarget ?? "";
            if (++links > MaxLinks)
            {
                return ($"{path} has too many levels of symbolic links, so its permissions cannot be checked (remove any loop in the links first)", 0);
            }

            done = target.StartsWith('/') ? "/" : done;
            foreach (var part in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse())
            {
                rest.Push(part);
            }
        }

        return null;
    }

    // A sticky directory such as /tmp is safe: any user can create files in it, but cannot replace those of others.
    private static string? WriterOf(FileStat facts, uint trustedUser) =>
        facts.UserId != 0 && facts.UserId != trustedUser ? $"user {facts.UserId}"
        : facts.Kind == FileKind.Link ? null
        : facts.Kind == FileKind.Folder && (facts.Mode & UnixFileMode.StickyBit) != 0 ? null
        : (facts.Mode & UnixFileMode.OtherWrite) != 0 ? "any user"
        : (facts.Mode & UnixFileMode.GroupWrite) != 0 && facts.GroupId != 0 ? $"group {facts.GroupId}"
        : null;
}
