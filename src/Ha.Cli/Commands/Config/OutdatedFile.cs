using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Config;

/// <summary>Detects a file that would undo a revision which was not applied from that file.</summary>
/// <remarks>Each host records the revision that a file was last applied as or written from. Undoing that revision or
/// an earlier one is a deliberate edit. Later revisions are compared by content, so a copy that was brought up to date
/// by other means, such as git, is not reported.</remarks>
internal static class OutdatedFile
{
    private const int MaxRevisionsCompared = 10;
    private const int MaxRecordedFiles = 100;

    /// <summary>Returns a warning if the file undoes one of the latest revisions; otherwise null.</summary>
    public static async Task<string?> Warning(
        Invocation call, NodeClient client, Cib cib, Configuration file, string path, CancellationToken cancel)
    {
        var known = Records(call).LastOrDefault(one => one.Path == FullPath(path) && one.Revision <= cib.Revision);
        var oldest = Math.Max(Math.Max(1, known.Revision), cib.Revision - MaxRevisionsCompared);
        var missing = ConfigurationDiff.Of(file, cib.Configuration).Select(Key).ToHashSet(StringComparer.Ordinal);
        var (undone, after) = (new List<long>(), cib.Configuration);
        for (var revision = cib.Revision; revision > oldest; revision--)
        {
            if ((await HistoryCommands.Fetch(client, revision - 1, cancel)).Cib is not { } before)
            {
                break;
            }

            if (ConfigurationDiff.Of(before.Configuration, after).Select(Key).Any(missing.Contains))
            {
                undone.Add(revision);
            }

            after = before.Configuration;
        }

        if (undone.Count == 0)
        {
            // A revision from Pacemaker's tools has no source text, and may be older than those that were compared.
            return cib.SourceText.Length > 0 || known.Revision >= oldest || oldest == 1 ? null
                : $"The configuration was changed with cibadmin, pcs or crm after {path} was last applied, and this file may undo that. Run 'ha config show' to get the current file.";
        }

        var history = await client.Get("v1/revisions", ReplyJson.Default.RevisionsReply, cancel);
        var author = history.Value?.Revisions.FirstOrDefault(one => one.Revision == undone[^1])
            is { Who.Length: > 0 } found
            ? $" (applied by {new Author(found.Who, found.Login).Text}{(found.From.Length > 0 ? $" on {found.From}" : "")})" : "";
        return $"{path} appears to be based on an older revision, because it undoes changes of revision {undone[^1]}{author}. "
            + $"Run 'ha history {undone[^1]}' to see those changes, or 'ha config show' to get the current file.";
    }

    /// <summary>Records that a file matches a revision. A user who cannot write the record only gets more
    /// warnings.</summary>
    public static void Record(Invocation call, string path, long revision)
    {
        var full = FullPath(path);
        if (path != "-" && !full.Contains('\n', StringComparison.Ordinal))
        {
            var lines = Records(call).Where(one => one.Path != full).Append((Revision: revision, Path: full))
                .TakeLast(MaxRecordedFiles).Select(one => $"{one.Revision} {one.Path}\n");
            _ = PrivateFile.Write(RecordPath(call), string.Concat(lines));
        }
    }

    // An added or removed object is identified by its path alone, because a later revision may have edited it. A
    // changed setting is identified by its old value too, but not by the new one, which may have changed again.
    private static string Key(string line) =>
        line[0] == '~' ? line.Split(" → ")[0] : string.Join(' ', line.Split(' ').Take(2));

    private static string FullPath(string path) => path == "-" ? path : Path.GetFullPath(path);

    private static string RecordPath(Invocation call) => Path.Combine(call.StateDirectory, "file-revisions");

    private static List<(long Revision, string Path)> Records(Invocation call)
    {
        var records = new List<(long, string)>();
        var bytes = ClusterFileInput.ReadBytes(RecordPath(call)).Bytes ?? [];
        foreach (var line in System.Text.Encoding.UTF8.GetString(bytes).Split('\n'))
        {
            if (line.Split(' ', 2) is [var number, var path]
                && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
            {
                records.Add((revision, path));
            }
        }

        return records;
    }
}
