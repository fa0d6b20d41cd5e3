using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Ha.Planner;

/// <summary>Speeds up a single ha-plan run by suspending garbage collection and requesting transparent huge pages. The
/// process exits after one plan, so collection is wasted work, and faults on small pages would take a third of its
/// time.</summary>
internal static partial class HeapTuning
{
    private const int HugePages = 14; // MADV_HUGEPAGE of Linux
    private const long HugePageBytes = 2 * 1024 * 1024;
    private const int StepBytes = 8 * 1024 * 1024;

    // The memory allocated for each input byte while reading and planning. The minimum covers the first start of a
    // thousand resources, whose input file is small.
    private const int BytesForEachByte = 8;
    private const long MinBytes = 96 * 1024 * 1024;
    private const long MaxBytes = 400 * 1024 * 1024;

    // Reserve at most a quarter of the memory of the host or cgroup.
    private const int PartOfMemory = 4;

    // The part of the reservation for the large object heap, where growing tables end up.
    private const long LargeObjectBytes = 24 * 1024 * 1024;

    /// <summary>Starts a no-GC region sized for the input and requests huge pages for it. On failure, the process runs
    /// with normal garbage collection and page size.</summary>
    /// <param name="fileBytes">The size of the input file.</param>
    public static unsafe void Reserve(long fileBytes)
    {
        var most = Math.Min(MaxBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / PartOfMemory);
        var room = Math.Min(most, Math.Max(MinBytes, fileBytes * BytesForEachByte));
        if (room < 2 * LargeObjectBytes || !GC.TryStartNoGCRegion(room, LargeObjectBytes))
        {
            return;
        }

        // The GC heap is one contiguous address range, and later allocations lie near this object on either side.
        // Advise the range above it, then step downward until madvise fails.
        var first = new object();
        var middle = *(long*)Unsafe.AsPointer(ref first) & ~(HugePageBytes - 1);
        _ = madvise((nint)middle, (nuint)room, HugePages);
        for (var at = middle - StepBytes; at > middle - room; at -= StepBytes)
        {
            if (madvise((nint)at, StepBytes, HugePages) != 0)
            {
                break;
            }
        }
    }

    [LibraryImport("libc")]
    private static partial int madvise(nint start, nuint length, int advice);
}
