using System.Globalization;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Microsoft.Win32.SafeHandles;

namespace Ha.Vrrp.Guard;

/// <summary>Who keeps the addresses of a virtual router on this host.</summary>
public enum AddressHolder
{
    /// <summary>They are not here.</summary>
    Nobody,

    /// <summary>The process that speaks for the router.</summary>
    Process,

    /// <summary>The guard: that process is dead.</summary>
    Guard,
}

/// <summary>What must be known of a router to go on for it.</summary>
/// <param name="Holder">Who keeps its addresses.</param>
/// <param name="IntervalCs">The interval of its last advert, in centiseconds.</param>
/// <param name="AdvertAt">When that advert was sent, by <see cref="LinkClock"/>.</param>
/// <param name="Own">From which address.</param>
/// <param name="WithPseudoHeader">With which checksum.</param>
public readonly record struct HeldRouter(
    AddressHolder Holder, int IntervalCs, long AdvertAt, VrrpAddress Own, bool WithPseudoHeader);

/// <summary>A page of memory that the guard and the process behind it share. It is on no disk: whoever writes to it
/// never waits, and nothing is left of it when both are gone. Writing allocates nothing.</summary>
public sealed unsafe partial class GuardBoard : IDisposable
{
    private const int HeadBytes = 64;
    private const uint CloseOnExec = 1;

    private readonly FileStream _file;
    private readonly MemoryMappedFile _map;
    private readonly MemoryMappedViewAccessor _view;
    private readonly byte* _start;

    private GuardBoard(FileStream file, int routers, int guard)
    {
        (_file, Routers, GuardProcess) = (file, routers, guard);
        _map = MemoryMappedFile.CreateFromFile(
            file, null, SizeOf(routers), MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
        _view = _map.CreateViewAccessor(0, SizeOf(routers));
        _view.SafeMemoryMappedViewHandle.AcquirePointer(ref _start);
    }

    /// <summary>How many routers it is for.</summary>
    public int Routers { get; }

    /// <summary>Number of the guard's process.</summary>
    public int GuardProcess { get; }

    /// <summary>How another process of the same user finds it.</summary>
    public string Name => string.Create(
        CultureInfo.InvariantCulture, $"{GuardProcess}:{_file.SafeFileHandle.DangerousGetHandle()}");

    /// <summary>Makes one for a plan.</summary>
    /// <exception cref="LinkException">The kernel does not let us.</exception>
    public static GuardBoard Create(VrrpPlan plan)
    {
        var descriptor = LinkSocket.Check(MemoryFile("ha-vrrp", CloseOnExec), "make memory to share");
        var file = new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.ReadWrite, 0);
        file.SetLength(SizeOf(plan.Routers.Count));
        var board = new GuardBoard(file, plan.Routers.Count, Environment.ProcessId);
        *(ulong*)board._start = FingerprintOf(plan);
        return board;
    }

    /// <summary>Opens that of a guard.</summary>
    /// <param name="name">Its <see cref="Name"/>.</param>
    /// <param name="plan">The plan of this process: it must be the guard's.</param>
    /// <exception cref="LinkException">There is none, or it is of another plan.</exception>
    public static GuardBoard Open(string name, VrrpPlan plan)
    {
        if (name.Split(':') is not [var process, var number]
            || !int.TryParse(process, NumberStyles.None, CultureInfo.InvariantCulture, out var guard)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var descriptor))
        {
            throw new LinkException($"'{name}' names no guard");
        }

        try
        {
            var file = new FileStream(
                string.Create(CultureInfo.InvariantCulture, $"/proc/{guard}/fd/{descriptor}"), FileMode.Open,
                FileAccess.ReadWrite, FileShare.ReadWrite, 0);
            if (file.Length != SizeOf(plan.Routers.Count))
            {
                file.Dispose();
                throw new LinkException("the file is another one than at the start: all is begun anew");
            }

            var board = new GuardBoard(file, plan.Routers.Count, guard);
            return *(ulong*)board._start == FingerprintOf(plan)
                ? board
                : throw new LinkException("the file is another one than at the start: all is begun anew");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new LinkException($"there is no guard {name}: {e.Message}");
        }
    }

    /// <summary>What it says of a router.</summary>
    public HeldRouter Of(int router)
    {
        var slot = SlotOf(router);
        return new HeldRouter(
            (AddressHolder)Volatile.Read(ref slot->Holder), slot->IntervalCs, slot->AdvertAt,
            new VrrpAddress(new UInt128(slot->High, slot->Low), slot->IsIpv6 != 0), slot->WithPseudoHeader != 0);
    }

    /// <summary>Calls when the guard's process has ended, however it did.</summary>
    public void WhenGuardEnds(Action then) => new Thread(() =>
    {
        SpawnedProcess.WaitForEnd(GuardProcess);
        then();
    }) { IsBackground = true, Name = "guard" }.Start();

    /// <summary>Gives addresses from one holder to another.</summary>
    /// <returns>False when they were not with <paramref name="from"/>; then nothing is changed.</returns>
    public bool TryPass(int router, AddressHolder from, AddressHolder to) =>
        Interlocked.CompareExchange(ref SlotOf(router)->Holder, (int)to, (int)from) == (int)from;

    /// <summary>This process sets addresses, or has taken them away.</summary>
    public void Hold(int router, bool isHeld) => Volatile.Write(
        ref SlotOf(router)->Holder, (int)(isHeld ? AddressHolder.Process : AddressHolder.Nobody));

    /// <summary>An advert was sent.</summary>
    public void Sent(int router, int intervalCs, bool withPseudoHeader, VrrpAddress own, long at)
    {
        var slot = SlotOf(router);
        slot->IntervalCs = intervalCs;
        slot->WithPseudoHeader = withPseudoHeader ? 1 : 0;
        slot->High = (ulong)(own.Bits >> 64);
        slot->Low = (ulong)own.Bits;
        slot->IsIpv6 = own.IsIpv6 ? 1 : 0;
        slot->AdvertAt = at;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _view.SafeMemoryMappedViewHandle.ReleasePointer();

        // The view would write its pages back first, which the kernel refuses for memory that is locked.
        _view.SafeMemoryMappedViewHandle.Dispose();
        _view.Dispose();
        _map.Dispose();
        _file.Dispose();
    }

    private static long SizeOf(int routers) => HeadBytes + ((long)routers * sizeof(Slot));

    // FNV-1a: two plans with the same routers have the same number.
    private static ulong FingerprintOf(VrrpPlan plan)
    {
        var hash = 14695981039346656037UL;
        foreach (var letter in string.Join('\n', plan.Routers.Select(router =>
            $"{router.Settings.Id} {router.Settings.Interface} {router.Settings.Vrid} {router.Settings.UsesVirtualMac} "
            + string.Join(' ', router.Settings.Addresses.Select(address => address.Address))
            + string.Concat(router.Settings.RouteTexts.Select(text => $" {text}")))))
        {
            hash = (hash ^ letter) * 1099511628211UL;
        }

        return hash;
    }

    private Slot* SlotOf(int router)
    {
        Must.Hold((uint)router < (uint)Routers);
        return (Slot*)(_start + HeadBytes) + router;
    }

    [StructLayout(LayoutKind.Sequential, Size = 64)]
    private struct Slot
    {
        public int Holder;
        public int IntervalCs;
        public long AdvertAt;
        public ulong High;
        public ulong Low;
        public int IsIpv6;
        public int WithPseudoHeader;
    }

    [LibraryImport(
        "libc", EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int MemoryFile(string name, uint flags);
}
