using Ha.Hocon;

namespace Ha.Vrrp.Track;

/// <summary>Whether somebody else than root could change what root is about to run: the program, what it reads its text
/// from, or a folder on the way there.</summary>
internal static class RootOnly
{
    private const int MaxLinks = 40;

    // These do what a file says that stands behind them.
    private static readonly string[] s_interpreters =
        ["sh", "bash", "dash", "ash", "ksh", "zsh", "env", "perl", "python", "ruby", "php", "node"];

    /// <summary>Null, or which path is not root's alone, and why.</summary>
    /// <param name="command">The program's whole path, and its arguments.</param>
    public static string? Problem(IReadOnlyList<string> command)
    {
        var name = Path.GetFileName(command[0]).TrimEnd([.. "0123456789."]);
        var files = s_interpreters.Contains(name, StringComparer.Ordinal)
            ? command.Where(word => word.StartsWith('/') && File.Exists(word))
            : [command[0]];
        return files.Select(ProblemOf).FirstOrDefault(problem => problem is not null);
    }

    private static string? ProblemOf(string path)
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
            if (FileFacts.Of(next) is not { } facts)
            {
                // What is not there cannot be run: that says so itself.
                return null;
            }

            if (WriterOf(facts) is { } writer)
            {
                return $"{next} can be changed by {writer}";
            }

            if (facts.Kind != FileKind.Link)
            {
                done = next;
                continue;
            }

            var target = new FileInfo(next).LinkTarget ?? "";
            if (++links > MaxLinks)
            {
                return $"{path} leads through too many links";
            }

            done = target.StartsWith('/') ? "/" : done;
            foreach (var part in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse())
            {
                rest.Push(part);
            }
        }

        return null;
    }

    // In a folder such as /tmp everybody may make files, and nobody may change those of others.
    private static string? WriterOf(FileFacts facts) =>
        facts.UserId != 0 ? $"user {facts.UserId}"
        : facts.Kind == FileKind.Link ? null
        : facts.Kind == FileKind.Folder && (facts.Mode & UnixFileMode.StickyBit) != 0 ? null
        : (facts.Mode & UnixFileMode.OtherWrite) != 0 ? "everybody"
        : (facts.Mode & UnixFileMode.GroupWrite) != 0 && facts.GroupId != 0 ? $"group {facts.GroupId}"
        : null;
}
