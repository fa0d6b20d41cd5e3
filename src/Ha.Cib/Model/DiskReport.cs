using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>A node's report that the file system of its state directory is full. The log can go on for some time in the
/// space that it already has, so the report comes before the first failed write.</summary>
/// <remarks>It changes only the status.</remarks>
public static class DiskReport
{
    /// <summary>The free space below which the disk counts as full.</summary>
    public const long MinFreeBytes = 16L << 20;

    /// <summary>Returns the directory that a node has reported as full, or null.</summary>
    public static string? FullDirectoryOf(NodeState? state) =>
        AttributeKeys.DiskFull.TextOf(state) is { Length: > 0 } path ? path : null;

    /// <summary>Returns true if the disk counts as full. A report ends only at twice the limit, so that it does not
    /// come and go with every write.</summary>
    public static bool IsFull(long freeBytes, bool isReported) => freeBytes < (isReported ? 2 : 1) * MinFreeBytes;
}
