using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>The port through which the daemon runs the command lines that clients send it.</summary>
internal interface ICommandLines
{
    /// <summary>True if the command only reads, and can run inside the daemon.</summary>
    bool IsQuery(string[] words);

    /// <summary>True if <see cref="ChangeOf"/> can translate the command.</summary>
    bool IsChange(string[] words);

    /// <summary>Runs a command for which <see cref="IsQuery"/> is true.</summary>
    Task<(int Code, string Output, string Error)> RunQuery(string[] words, Cib cib, bool mayColor, bool mayReadLogs);

    /// <summary>Returns the change that the command would send, or else its exit code and message.</summary>
    Task<(RequestedChange? Change, int Code, string Error)> ChangeOf(string[] words, Cib cib);

    /// <summary>Runs a command that needs root for an admin who is not root. The answer's words are the exit code and
    /// both outputs.</summary>
    Task<HostAnswer[]> RunForAdmin(HostRequest request, string node, string principal);
}
