using System.Data.Common;
using System.Net.Sockets;

namespace Ha.History;

/// <summary>Classifies the disk and database errors of the history storage.</summary>
internal static class HistoryErrors
{
    /// <summary>True for an I/O, database or network error, which a retry may fix.</summary>
    public static bool IsRetryable(Exception failure) =>
        failure is DbException or IOException or UnauthorizedAccessException or SocketException;
}
