namespace Ha.Resources.Checks;

/// <summary>Finds the files from which a command may run code.</summary>
/// <remarks>
/// <para>Any binary program may be an interpreter or a wrapper, so each path in its arguments counts unless it is
/// evidently data. A script is read instead: its interpreter counts, and so does each path in its text or its
/// arguments that is evidently code.</para>
/// <para>The search is lazy. A file is returned before it is read, so that the caller can stop at one that another user
/// controls.</para>
/// </remarks>
internal sealed class CommandFiles
{
    // These bound the work before each run of a check.
    private const int MaxDepth = 12, MaxScripts = 32, MaxDirectories = 16, MaxPathLength = 4096;

    private static readonly string[] s_keywords =
        ["if", "then", "else", "elif", "while", "until", "do", "!", "{", "exec", "export", "local", "readonly"];

    private readonly Dictionary<string, bool> _isScript = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);

    // Where a relative path may be. Every script starts in the root directory.
    private readonly List<string> _directories = ["/"];

    /// <param name="command">The executable's absolute path, followed by its arguments.</param>
    public static IEnumerable<string> Of(IReadOnlyList<string> command) =>
        new CommandFiles().OfCommand(command, isStrict: true, 0).Prepend(command[0]);

    /// <summary>Returns the file that a name without a directory has in the scripts' PATH, or null.</summary>
    public static string? InSearchPath(string name) => name.Contains('/') ? null
        : NotifyEnvironment.Minimal["PATH"].Split(':').Select(directory => $"{directory}/{name}").FirstOrDefault(File.Exists);

    private IEnumerable<string> OfText(string text, bool isStrict, int depth) => depth > MaxDepth ? []
        : ShellText.Commands(text).SelectMany(words => OfCommand(
            [.. words.Select(word => ShellText.Expand(word, _variables))], isStrict, depth + 1));

    private IEnumerable<string> OfCommand(IReadOnlyList<string> words, bool isStrict, int depth)
    {
        var substituted = words.SelectMany(ShellText.Substitutions).SelectMany(text => OfText(text, isStrict, depth));
        var lead = words.TakeWhile(word => s_keywords.Contains(word) || ShellText.Assignment(word) is not null)
            .ToList();
        return substituted.Concat(lead.SelectMany(OfAssignment)).Concat(words.Skip(lead.Count).ToList() switch
        {
            ["." or "source", var file, ..] => PathsIn(file).SelectMany(path => OfCode(path, depth)),
            ["cd" or "pushd", .., var directory] when !isStrict => Enter(directory),
            ["cat", .. var files] => files.SelectMany(file => OfArgument(file, isStrict: false, depth)),
            var call => OfCall(call, isStrict, depth),
        });
    }

    // Each word may name the next program, as in "nice -n 5 timeout 3 check".
    private IEnumerable<string> OfCall(List<string> words, bool isStrict, int depth)
    {
        var isForScript = false;
        foreach (var (index, word) in words.Index())
        {
            var program = isForScript ? null
                : word.StartsWith('/') ? CodeFiles.IsExecutable(word) ? word : null
                : isStrict || index == 0 ? InSearchPath(word) : null;
            var files = program is not null ? OfCode(program, depth)
                : OfAssignment(word).Concat(OfArgument(word, isStrict && !isForScript, depth));
            foreach (var file in files)
            {
                yield return file;
            }

            if (!isForScript && KnownPrograms.IsHarmless(word, words.Skip(index + 1)))
            {
                yield break;
            }

            isForScript |= program is not null && _isScript.GetValueOrDefault(program);
        }
    }

    private IEnumerable<string> OfArgument(string word, bool isStrict, int depth)
    {
        if (ShellText.IsCompound(word) && !Path.Exists(word))
        {
            return OfText(word, isStrict, depth);
        }

        var paths = PathsIn(word).ToList();
        return paths.Where(path => isStrict ? CodeFiles.MayBeCode(path) : CodeFiles.IsCode(path))
            .SelectMany(path => CodeFiles.IsCode(path) ? OfCode(path, depth) : [path])
            .Concat(isStrict ? paths.SelectMany(Enter) : []);
    }

    private IEnumerable<string> OfAssignment(string word)
    {
        if (ShellText.Assignment(word) is not var (name, value) || value.Length > MaxPathLength)
        {
            return [];
        }

        _variables[name] = value;
        return name == "PATH" || name.StartsWith("LD_", StringComparison.Ordinal)
            ? ShellText.Paths(value).SelectMany(path => Enter(path).Prepend(path))
            : name.EndsWith("PATH", StringComparison.Ordinal) || name.EndsWith("LIB", StringComparison.Ordinal)
                ? ShellText.Paths(value).Where(path => Directory.Exists(path) && CodeFiles.MayBeCode(path)) : [];
    }

    private IEnumerable<string> OfCode(string path, int depth)
    {
        yield return path;
        if (_isScript.ContainsKey(path) || _isScript.Values.Count(isScript => isScript) >= MaxScripts)
        {
            yield break;
        }

        var text = CodeFiles.TextOf(path);
        _isScript[path] = text is not null;
        var interpreter = text is ['#', '!', .. var rest]
            ? rest.Split('\n')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) : [];
        var files = interpreter.Take(1).Select(program => Path.Combine("/", program))
            .Concat(OfCommand(interpreter, isStrict: true, depth))
            .Concat(text is null || KnownPrograms.IsOfSystem(path) ? [] : OfText(text, isStrict: false, depth));
        foreach (var file in files)
        {
            yield return file;
        }
    }

    private IEnumerable<string> Enter(string directory)
    {
        if (_directories.Count < MaxDirectories && directory.StartsWith('/') && Directory.Exists(directory))
        {
            _directories.Add(directory);
        }

        yield break;
    }

    private IEnumerable<string> PathsIn(string word) => word.Length > MaxPathLength || word.Contains('\0') ? []
        : ShellText.Paths(word).Concat(_directories.Select(directory => Path.Combine(directory, word))
            .Where(word.StartsWith('/') ? Path.Exists : File.Exists)).Distinct();
}
