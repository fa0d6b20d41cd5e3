using System.Buffers;
using System.Text;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux;

/// <summary>Small files, mostly in /proc and of control groups, by the three calls that they need. Each operation uses
/// several; the runtime's streams would measure and lock each, and throw where its process has ended.</summary>
internal static unsafe class KernelFile
{
    private const int WriteOnly = 1;
    private const int Create = 0x40;
    private const int Truncate = 0x200;
    private const int PieceBytes = 4096;

    /// <summary>Its text; empty where it is gone.</summary>
    public static string Read(string path)
    {
        var descriptor = NativeProcess.Open(path, NativeProcess.CloseOnExec);
        if (descriptor < 0)
        {
            return "";
        }

        var piece = stackalloc byte[PieceBytes];
        var all = new ArrayBufferWriter<byte>();
        nint count;
        while ((count = NativeProcess.Read(descriptor, piece, PieceBytes)) > 0)
        {
            all.Write(new ReadOnlySpan<byte>(piece, (int)count));
        }

        _ = NativeProcess.Close(descriptor);
        return count < 0 ? "" : Encoding.UTF8.GetString(all.WrittenSpan);
    }

    /// <summary>Writes to one that is there.</summary>
    /// <returns>False where it is not, or the kernel refuses.</returns>
    public static bool TryWrite(string path, string text) => TryWrite(path, text, WriteOnly);

    /// <summary>Makes one anew, for its owner alone.</summary>
    /// <returns>False where its folder is not there, or takes nothing.</returns>
    public static bool TryMake(string path, string text) => TryWrite(path, text, WriteOnly | Create | Truncate);

    private static bool TryWrite(string path, string text, int flags)
    {
        var descriptor = NativeProcess.Open(
            path, flags | NativeProcess.CloseOnExec, (int)(UnixFileMode.UserRead | UnixFileMode.UserWrite));
        if (descriptor < 0)
        {
            return false;
        }

        var bytes = Encoding.UTF8.GetBytes(text);
        fixed (byte* start = bytes)
        {
            var count = NativeProcess.Write(descriptor, start, (nuint)bytes.Length);
            _ = NativeProcess.Close(descriptor);
            return count == bytes.Length;
        }
    }
}
