using System.IO.Enumeration;
using Ha.Hocon;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents;

namespace Ha.Resources.Readiness;

/// <summary>Describes one entry of <c>same-files</c> in the lines of <see cref="ResourceReadiness.Digests"/>. A
/// directory or a pattern gets one digest, of the names and contents of its files.</summary>
internal static class ListedFiles
{
    /// <summary>The most files and directories of one entry. Each observation reads their metadata again.</summary>
    public const int MaxEntries = 1000;

    private static readonly EnumerationOptions s_all = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    public static string LinesOf(string path, FileDigests digests)
    {
        string Line(string digest) => $"{digest} {SafeText.Of(path)}\n";
        string Note(string why) => $"{ResourceReadiness.NotCompared} {SafeText.Of(path)} {why}\n";
        try
        {
            return FileStat.OfTarget(path) switch
            {
                { Kind: FileKind.File, Length: > FileDigests.MaxFileBytes } =>
                    Line(digests.Read(path)) + Note($"is compared only by its size, because it has more than {FileDigests.MaxFileBytes >> 20} MB"),
                { Kind: FileKind.Folder } => OfTree(Walk(Directory.EnumerateFileSystemEntries(path, "*", s_all))),
                { Kind: FileKind.File } => Line(digests.Read(path)),
                not null => Note("is not compared, because it is not a regular file or a directory"),
                null when Path.GetFileName(path).AsSpan().ContainsAny('*', '?') => Walk(Matches(path)) is [_, ..] found
                    ? OfTree(found) : Line(ResourceReadiness.Missing),
                null => Line(digests.Read(path)),
            };
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return Line(ResourceReadiness.Missing);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Note("is not compared, because it cannot be read");
        }

        string OfTree(List<string> entries) => entries.Count > MaxEntries
            ? Note($"is not compared, because it has more than {MaxEntries} files")
            : entries.Sum(one => FileStat.OfTarget(one) is { Kind: FileKind.File } file ? file.Length : 0)
                > FileDigests.MaxFileBytes
                ? Note($"is not compared, because it has more than {FileDigests.MaxFileBytes >> 20} MB")
                : Line(FileDigests.OfText(string.Concat(
                    entries.Order(StringComparer.Ordinal).Select(one => $"{one}\0{ContentOf(one, digests)}\0"))));
    }

    // As in a shell, a pattern matches a hidden file only if it starts with a dot.
    private static IEnumerable<string> Matches(string pattern) =>
        from entry in Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(pattern)!, "*", s_all)
        let name = Path.GetFileName(entry)
        where FileSystemName.MatchesSimpleExpression(Path.GetFileName(pattern), name, ignoreCase: false)
            && (name[0] != '.' || Path.GetFileName(pattern)[0] == '.')
        select entry;

    // Returns at most one entry more than the limit. Links to directories are not followed, because they can loop.
    private static List<string> Walk(IEnumerable<string> top)
    {
        var entries = top.Take(MaxEntries + 1).ToList();
        for (var index = 0; index < entries.Count && entries.Count <= MaxEntries; index++)
        {
            if (FileStat.Of(entries[index]) is { Kind: FileKind.Folder })
            {
                entries.AddRange(Directory.EnumerateFileSystemEntries(entries[index], "*", s_all)
                    .Take(MaxEntries + 1 - entries.Count));
            }
        }

        return entries;
    }

    private static string ContentOf(string path, FileDigests digests) => FileStat.OfTarget(path)?.Kind == FileKind.File
        ? digests.Read(path) : $"{FileStat.Of(path)?.Kind} {new FileInfo(path).LinkTarget}";
}
