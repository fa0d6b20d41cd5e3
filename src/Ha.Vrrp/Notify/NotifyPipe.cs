using System.Runtime.InteropServices;
using System.Text;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Vrrp.Notify;

/// <summary>Writes to a named pipe (FIFO) that may have no reader.</summary>
internal static unsafe class NotifyPipe
{
    private const int WriteOnly = 1;

    /// <summary>Writes a line without blocking for a reader or for buffer space.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string TryWrite(string path, string line)
    {
        var pipe = Libc.open(path, WriteOnly | NativeProcess.NonBlocking | NativeProcess.CloseOnExec);
        if (pipe < 0)
        {
            return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
        }

        try
        {
            var octets = Encoding.UTF8.GetBytes(line);
            fixed (byte* start = octets)
            {
                return Libc.write(pipe, start, (nuint)octets.Length) == octets.Length
                    ? ""
                    : Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
            }
        }
        finally
        {
            _ = Libc.close(pipe);
        }
    }
}
