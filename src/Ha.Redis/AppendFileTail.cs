using System.Globalization;
using Ha.Databases.Data;
using Microsoft.Win32.SafeHandles;

namespace Ha.Redis;

/// <summary>Removes the zeros that a power failure can leave at the end of an append-only file, if the file's new size
/// has reached the disk before its data. The server refuses to load such a file.</summary>
/// <remarks>A command ends in CR LF, so the zeros are no part of a complete one. If a half-written command precedes
/// them, the server drops it by itself (<c>aof-load-truncated</c>).</remarks>
internal static class AppendFileTail
{
    private const int BlockBytes = 64 * 1024;

    // A snapshot, with which a single append-only file can begin, ends in this byte and a checksum of 8 bytes. The
    // checksum is zero with rdbchecksum no.
    private const byte SnapshotEnd = 0xFF;
    private const int SnapshotEndBytes = 9;

    /// <summary>Cuts the zeros off the files of a stopped server, and keeps them in the data directory.</summary>
    /// <returns>A message for each file that was cut.</returns>
    public static List<string> CutZeros(string directory, RedisConfig config)
    {
        var messages = new List<string>();

        // Zeros before a later file's commands stand for lost commands, which the later ones may depend on.
        foreach (var path in FilesOf(directory, config).Reverse().TakeWhile(File.Exists))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
            var (length, end) = (RandomAccess.GetLength(file), EndOfData(file));
            if (end < length)
            {
                var kept = Path.Combine(
                    directory, string.Create(CultureInfo.InvariantCulture, $"ha-cut-{end}-{Path.GetFileName(path)}"));
                using (var zeros = File.OpenHandle(kept, FileMode.Create, FileAccess.Write))
                {
                    Resize(zeros, length - end);
                }

                DurableFile.SyncDirectory(directory);
                Resize(file, end);
                messages.Add($"{path} ended in {length - end} zero bytes, as a power failure can leave them. They hold no command, and were moved to {kept}");
            }

            if (end > 0)
            {
                break;
            }
        }

        return messages;
    }

    // The files that the server appends to, oldest first. A line of a manifest is "file NAME seq 1 type i".
    private static IEnumerable<string> FilesOf(string directory, RedisConfig config)
    {
        var manifest = Path.Combine(directory, config.LogFiles[0]);
        return !File.Exists(manifest) ? [Path.Combine(directory, config.LogFiles[1])]
            : RedisConfig.Read(manifest, File.ReadAllLines).All("file")
                .Where(words => words.Skip(1).Chunk(2).Any(pair => pair is ["type", "i"]))
                .Select(words => Path.Combine(Path.GetDirectoryName(manifest)!, Path.GetFileName(words[0])));
    }

    private static long EndOfData(SafeFileHandle file)
    {
        var (end, last) = (RandomAccess.GetLength(file), -1);
        while (end > 0 && last < 0)
        {
            var block = ReadBefore(file, end, BlockBytes);
            last = block.AsSpan().LastIndexOfAnyExcept((byte)0);
            end -= block.Length - 1 - last;
        }

        // Commands begin with '*', and annotations with '#'.
        var tail = ReadBefore(file, end, SnapshotEndBytes);
        return end > 0 && ReadBefore(file, 1, 1) is not [(byte)'*' or (byte)'#']
            && Array.LastIndexOf(tail, SnapshotEnd) is >= 0 and var at
                ? end - tail.Length + at + SnapshotEndBytes : end;
    }

    private static byte[] ReadBefore(SafeFileHandle file, long end, int limit)
    {
        var bytes = new byte[Math.Min(end, limit)];
        return RandomAccess.Read(file, bytes, end - bytes.Length) == bytes.Length ? bytes
            : throw new IOException("the append-only file could not be read to its end");
    }

    private static void Resize(SafeFileHandle file, long length)
    {
        RandomAccess.SetLength(file, length);
        RandomAccess.FlushToDisk(file);
    }
}
