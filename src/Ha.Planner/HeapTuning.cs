using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Ha.Planner;

/// <summary>Speeds up a single ha-plan run by suspending garbage collection and requesting transparent huge pages. The
/// process exits after one plan, so garbage collection is wasted work. With normal 4 KB pages, page faults would take a
/// third of the run time.</summary>
internal static partial class HeapTuning
{
    private const int HugePages = 14; // MADV_HUGEPAGE of Linux
    private const long HugePageBytes = 2 * 1024 * 1024;
    private const int StepBytes = 8 * 1024 * 1024;

    // The number of heap bytes to reserve for each byte of the input file. The minimum below covers a plan that starts
    // a thousand resources for the first time: its input file is small, but it needs much memory.
    private const int BytesForEachByte = 8;
    private const long MinBytes = 96 * 1024 * 1024;
    private const long MaxBytes = 400 * 1024 * 1024;

    // Reserve at most a quarter of the memory of the host or cgroup.
    private const int PartOfMemory = 4;

    // The part of the reserved memory that goes to .NET's large object heap, which holds the arrays of large
    // collections.
    private const long LargeObjectBytes = 24 * 1024 * 1024;

    /// <summary>Starts a no-GC region sized for the input and requests huge pages for it. On failure, the process runs
    /// with normal garbage collection and page size.</summary>
    /// <param name="fileBytes">The size of the input file.</param>
    public static unsafe void Reserve(long fileBytes)
    {
        var limit = Math.Min(MaxBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / PartOfMemory);
        var reservedBytes = Math.Min(limit, Math.Max(MinBytes, fileBytes * BytesForEachByte));
        if (reservedBytes < 2 * LargeObjectBytes || !GC.TryStartNoGCRegion(reservedBytes, LargeObjectBytes))
        {
            return;
        }

        // Locate the GC heap through the address of a new object. The heap is one contiguous range, and later
        // allocations lie on either side of that address. Request huge pages for the range above it, then step downward
        // until madvise fails.
        var first = new object();
        var middle = *(long*)Unsafe.AsPointer(ref first) & ~(HugePageBytes - 1);
        _ = madvise((nint)middle, (nuint)reservedBytes, HugePages);
        for (var at = middle - StepBytes; at > middle - reservedBytes; at -= StepBytes)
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
