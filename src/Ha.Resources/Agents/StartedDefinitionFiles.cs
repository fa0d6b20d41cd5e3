using System.Collections.Concurrent;
using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Resources.Agents;

/// <summary><see cref="StartedDefinitions"/> that survive a daemon restart, as one file per resource in a directory
/// that is cleared at reboot.</summary>
/// <remarks>Each line has a kind, a name and a value, which are percent-encoded and separated by spaces. Lines of an
/// unknown kind are ignored. Only the owner can read the files, because a parameter may be a password.</remarks>
public sealed class StartedDefinitionFiles : StartedDefinitions
{
    private const string Suffix = ".definition";
    private const string Field = "field";
    private const string Parameter = "parameter";
    private const string Meta = "meta";

    private readonly Lock _writing = new();
    private readonly ConcurrentQueue<string> _changed = new();
    private readonly string _directory;
    private readonly Action<string> _warn;

    /// <summary>Loads the definitions that an earlier daemon process left.</summary>
    /// <param name="directory">The directory, which is created on first use.</param>
    /// <param name="started">The resources that may be running. The files of other resources are ignored, except for
    /// those that are arriving.</param>
    /// <param name="warn">Logs a file that cannot be read or written.</param>
    public StartedDefinitionFiles(string directory, StartRecord started, Action<string> warn)
    {
        (_directory, _warn, WasKept) = (directory, warn, Directory.Exists(directory));
        foreach (var path in WasKept ? Directory.GetFiles(directory, $"*{Suffix}") : [])
        {
            if (Parse(KernelFile.Read(path)) is not var (resource, definition))
            {
                warn($"Ignoring {path}, which is unreadable or damaged. It recorded the parameters that {Uri.UnescapeDataString(Path.GetFileNameWithoutExtension(path))} was started with. "
                    + "The cluster will probe with the current parameters instead. If you have changed them since the start, check for a service that still runs with the old ones, and stop it by hand.");
            }
            else if (started.MayRun(resource) || definition.IsArriving)
            {
                _ = Replace(resource, definition);
            }
        }
    }

    /// <inheritdoc/>
    public override void Flush()
    {
        lock (_writing)
        {
            while (_changed.TryDequeue(out var resource))
            {
                try
                {
                    Write(resource, Find(resource));
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    _warn($"Cannot record the parameters of {resource} in {_directory}: {e.Message.TrimEnd('.')}. "
                        + $"Check that this directory is writable and has free space. {resource} is not affected now. "
                        + "But do not change its parameters in maintenance mode: after a restart of the ha daemon, the cluster could miss the service that runs with the old ones.");
                }
            }
        }
    }

    /// <inheritdoc/>
    protected override void OnChanged(string resource)
    {
        _changed.Enqueue(resource);
        _ = Task.Run(Flush);
    }

    private void Write(string resource, StartedDefinition? definition)
    {
        var path = Path.Combine(_directory, Uri.EscapeDataString(resource) + Suffix);
        Directory.CreateDirectory(_directory);
        if (definition is null)
        {
            File.Delete(path);
        }
        else if (KernelFile.TryCreate($"{path}.new", Format(resource, definition)))
        {
            File.Move($"{path}.new", path, overwrite: true);
        }
        else
        {
            // An outdated definition would be worse than none.
            File.Delete(path);
            throw new IOException($"the temporary file {path}.new cannot be written");
        }
    }

    private static string Format(string resource, StartedDefinition definition)
    {
        static string Lines(string kind, IEnumerable<KeyValuePair<string, string>> pairs) => string.Concat(
            pairs.Select(pair => $"{kind} {Uri.EscapeDataString(pair.Key)} {Uri.EscapeDataString(pair.Value)}\n"));
        KeyValuePair<string, string>[] fields =
        [
            new("resource", resource), new("agent", definition.Agent.ToString()), new("digest", definition.Digest ?? ""),
            new("timeout-ms", ((long)definition.Timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)),
            new("confirmed", definition.IsConfirmed ? "true" : "false"),
            new("arriving", definition.IsArriving ? "true" : "false"),
        ];
        return Lines(Field, fields) + Lines(Parameter, definition.Parameters) + Lines(Meta, definition.Meta);
    }

    private static (string Resource, StartedDefinition Definition)? Parse(string text)
    {
        var lines = text.Split('\n').Select(line => line.Split(' ')).Where(words => words.Length == 3).ToLookup(
            words => words[0],
            words => KeyValuePair.Create(Uri.UnescapeDataString(words[1]), Uri.UnescapeDataString(words[2])));
        var fields = ValueMap<string>.Of(lines[Field]);
        if (!fields.TryGetValue("resource", out var resource)
            || !AgentName.TryParse(fields.GetValueOrDefault("agent") ?? "", out var agent)
            || !uint.TryParse(fields.GetValueOrDefault("timeout-ms"), CultureInfo.InvariantCulture, out var timeoutMs))
        {
            return null;
        }

        var digest = fields.GetValueOrDefault("digest") is { Length: > 0 } known ? known : null;
        return (resource, new StartedDefinition(agent!, ValueMap<string>.Of(lines[Parameter]), digest)
        {
            Meta = ValueMap<string>.Of(lines[Meta]),
            Timeout = TimeSpan.FromMilliseconds(timeoutMs),
            IsConfirmed = BooleanText.IsTrue(fields.GetValueOrDefault("confirmed")),
            IsArriving = BooleanText.IsTrue(fields.GetValueOrDefault("arriving")),
        });
    }
}
