using System.Globalization;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Microsoft.Win32.SafeHandles;

namespace Ha.Vrrp.Guard;

/// <summary>The process that is responsible for a virtual router's addresses on this host.</summary>
public enum AddressHolder
{
    /// <summary>The addresses are not installed.</summary>
    Nobody,

    /// <summary>The VRRP process.</summary>
    Process,

    /// <summary>The guard, because the VRRP process has died.</summary>
    Guard,
}

/// <summary>The state that the guard needs to act for a router whose process has died.</summary>
/// <param name="Holder">The process responsible for the addresses.</param>
/// <param name="IntervalCs">The interval in the last advertisement, in centiseconds.</param>
/// <param name="AdvertAt">When that advertisement was sent, on <see cref="LinkClock"/>.</param>
/// <param name="Own">Its source address.</param>
/// <param name="WithPseudoHeader">True if its checksum included the pseudo-header.</param>
public readonly record struct HeldRouter(
    AddressHolder Holder, int IntervalCs, long AdvertAt, VrrpAddress Own, bool WithPseudoHeader);

/// <summary>Memory that the guard and the VRRP process share, with one slot per router. It is backed by a memfd, so
/// writes never wait for a disk and nothing remains after both processes exit. Writes do not allocate.</summary>
public sealed unsafe class GuardSharedMemory : IDisposable
{
    private const int HeadBytes = 64;
    private const uint CloseOnExec = 1;

    // Offsets in the header, which begins with the configuration's fingerprint. The source text follows the slots.
    private const int RoutersAt = 8;
    private const int SuccessorAt = 12;
    private const int AdoptedAt = 16;

    private readonly FileStream _file;
    private readonly MemoryMappedFile _map;
    private readonly MemoryMappedViewAccessor _view;
    private readonly byte* _start;

    private GuardSharedMemory(FileStream file, int routers, int guard)
    {
        (_file, Routers, GuardProcess) = (file, routers, guard);
        _map = MemoryMappedFile.CreateFromFile(
            file, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
        _view = _map.CreateViewAccessor(0, SizeOf(routers));
        _view.SafeMemoryMappedViewHandle.AcquirePointer(ref _start);
    }

    /// <summary>The number of router slots.</summary>
    public int Routers { get; }

    /// <summary>The PID of the guard.</summary>
    public int GuardProcess { get; }

    /// <summary>The identifier, "PID:descriptor", with which another process of the same user opens this
    /// memory.</summary>
    public string Name => string.Create(
        CultureInfo.InvariantCulture, $"{GuardProcess}:{_file.SafeFileHandle.DangerousGetHandle()}");

    /// <summary>The <see cref="Name"/> of the memory with the configuration that the process should switch to; null if
    /// there is none.</summary>
    public string? Successor => Volatile.Read(ref *(int*)(_start + SuccessorAt)) is > 0 and var descriptor
        ? string.Create(CultureInfo.InvariantCulture, $"{GuardProcess}:{descriptor}") : null;

    /// <summary>True once the process has switched to this memory after a reload.</summary>
    public bool IsAdopted
    {
        get => Volatile.Read(ref *(int*)(_start + AdoptedAt)) != 0;
        set => Volatile.Write(ref *(int*)(_start + AdoptedAt), value ? 1 : 0);
    }

    /// <summary>Creates the shared memory, with one slot for each router of the VRRP configuration.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="source">What the process builds the same configuration from. It does not read the file itself,
    /// which may have been edited since.</param>
    /// <exception cref="LinkException">The kernel refused to create it.</exception>
    public static GuardSharedMemory Create(ResolvedVrrpConfig config, byte[] source)
    {
        var descriptor = LinkSocket.Check(Libc.memfd_create("ha-vrrp", CloseOnExec), "create shared memory");
        var file = new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.ReadWrite, 0);
        file.SetLength(SizeOf(config.Routers.Count));
        RandomAccess.Write(file.SafeFileHandle, source, SizeOf(config.Routers.Count));
        var memory = new GuardSharedMemory(file, config.Routers.Count, Environment.ProcessId);
        *(ulong*)memory._start = FingerprintOf(config);
        *(int*)(memory._start + RoutersAt) = config.Routers.Count;
        return memory;
    }

    /// <summary>Opens the shared memory of a running guard.</summary>
    /// <param name="name">The memory's <see cref="Name"/>.</param>
    /// <param name="resolve">Builds the configuration from the source that the guard stored.</param>
    /// <exception cref="LinkException">The guard does not exist or has a different configuration.</exception>
    public static (GuardSharedMemory Memory, ResolvedVrrpConfig Config) Open(
        string name, Func<byte[], ResolvedVrrpConfig?> resolve)
    {
        if (name.Split(':') is not [var process, var number]
            || !int.TryParse(process, NumberStyles.None, CultureInfo.InvariantCulture, out var guard)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var descriptor))
        {
            throw new LinkException($"'{name}' is not a valid value for --guarded. This option is for internal use; omit it.");
        }

        try
        {
            var file = new FileStream(
                string.Create(CultureInfo.InvariantCulture, $"/proc/{guard}/fd/{descriptor}"), FileMode.Open,
                FileAccess.ReadWrite, FileShare.ReadWrite, 0);
            var bytes = new byte[file.Length];
            file.ReadExactly(bytes);
            var routers = bytes.Length < HeadBytes ? -1 : BitConverter.ToInt32(bytes, RoutersAt);
            if (routers < 0 || SizeOf(routers) > bytes.Length || resolve(
                bytes[(int)SizeOf(routers)..]) is not { } config
                || BitConverter.ToUInt64(bytes) != FingerprintOf(config))
            {
                file.Dispose();
                throw new LinkException("The VRRP process cannot start, because it and the ha process that supervises it have different configurations of the virtual routers. "
                    + "This can happen after an upgrade, while the supervising process still runs the old version of ha. "
                    + "To restart both processes, run 'systemctl restart ha-vrrp', or in a cluster 'ha restart' with the name of the virtual router resource.");
            }

            return (new GuardSharedMemory(file, routers, guard), config);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new LinkException($"The VRRP process cannot start, because it cannot open the memory that it shares with its parent ha process (PID {guard}), which may have exited: {e.Message} "
                + "To restart both processes, run 'systemctl restart ha-vrrp', or in a cluster 'ha restart' with the name of the virtual router resource.");
        }
    }

    /// <summary>Asks the process to switch to the configuration of another memory.</summary>
    public void SetSuccessor(GuardSharedMemory next) =>
        Volatile.Write(ref *(int*)(_start + SuccessorAt), (int)next._file.SafeFileHandle.DangerousGetHandle());

    /// <summary>Reads a router's slot.</summary>
    public HeldRouter ReadSlot(int router)
    {
        var slot = SlotOf(router);
        return new HeldRouter(
            (AddressHolder)Volatile.Read(ref slot->Holder), slot->IntervalCs, slot->AdvertAt,
            new VrrpAddress(new UInt128(slot->High, slot->Low), slot->IsIpv6 != 0), slot->WithPseudoHeader != 0);
    }

    /// <summary>Invokes a callback on a background thread when the guard process exits for any reason.</summary>
    public void WhenGuardEnds(Action then) => new Thread(() =>
    {
        SpawnedProcess.WaitForEnd(GuardProcess);
        then();
    }) { IsBackground = true, Name = "guard" }.Start();

    /// <summary>Atomically transfers responsibility for a router's addresses.</summary>
    /// <returns>False, without a change, if the holder was not <paramref name="from"/>.</returns>
    public bool TryTransfer(int router, AddressHolder from, AddressHolder to) =>
        Interlocked.CompareExchange(ref SlotOf(router)->Holder, (int)to, (int)from) == (int)from;

    /// <summary>Records that the VRRP process is installing a router's addresses or has removed them.</summary>
    public void SetHeld(int router, bool isHeld) => Volatile.Write(
        ref SlotOf(router)->Holder, (int)(isHeld ? AddressHolder.Process : AddressHolder.Nobody));

    /// <summary>Records the parameters of the advertisement that was just sent.</summary>
    public void RecordAdvert(int router, int intervalCs, bool withPseudoHeader, VrrpAddress own, long at)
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

        // Close the handle first. Otherwise disposing the view flushes its pages, which the kernel refuses for locked
        // memory.
        _view.SafeMemoryMappedViewHandle.Dispose();
        _view.Dispose();
        _map.Dispose();
        _file.Dispose();
    }

    private static long SizeOf(int routers) => HeadBytes + ((long)routers * sizeof(Slot));

    // Returns an FNV-1a hash that is equal for configurations with the same routers, addresses and routes.
    private static ulong FingerprintOf(ResolvedVrrpConfig config)
    {
        var hash = 14695981039346656037UL;
        foreach (var letter in string.Join('\n', config.Routers.Select(router =>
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
}
