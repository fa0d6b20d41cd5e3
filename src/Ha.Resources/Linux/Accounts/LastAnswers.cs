using System.Collections.Concurrent;

namespace Ha.Resources.Linux.Accounts;

/// <summary>The last answer to each lookup of a user or group. Answers are also kept in files until the host reboots,
/// because a daemon that restarts during an outage of the directory server must recognize its running
/// servers.</summary>
/// <param name="directory">The directory of the files. It is created only if its parent exists; null for no
/// files.</param>
internal sealed class LastAnswers(string? directory)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, string> _answers = new(StringComparer.Ordinal);

    /// <summary>Returns the last answer; empty if the entry has never existed, and null if no lookup has
    /// ended.</summary>
    public string? Find(string key) => _answers.GetValueOrDefault(key)
        ?? (directory is not null && KernelFile.Read(PathOf(key)) is [_, ..] saved
            ? _answers.GetOrAdd(key, saved) : null);

    /// <summary>Records an answer. Null does not replace an earlier one, because NSS also reports an entry as absent
    /// while sssd is stopped.</summary>
    public void Record(string key, string? answer)
    {
        lock (_gate)
        {
            var last = Find(key);
            _answers[key] = answer ?? last ?? "";
            if (answer is not null && answer != last)
            {
                Save(key, answer);
            }
        }
    }

    private string PathOf(string key) => $"{directory}/{Uri.EscapeDataString(key)}";

    private void Save(string key, string answer)
    {
        if (directory is null || !Directory.Exists(Path.GetDirectoryName(directory)))
        {
            return;
        }

        try
        {
            Directory.CreateDirectory(directory, OwnerOnly);
            var next = $"{directory}/.{Environment.ProcessId}";
            File.WriteAllText(next, answer);
            File.Move(next, PathOf(key), overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // This process still has the answer.
        }
    }
}
