using System.Globalization;
using Ha.Api;
using Ha.Cli;
using Ha.Cli.Commands.Simulation;
using Ha.InformationBase.Model;

namespace Ha.Node.Commands;

/// <summary>Runs the command lines that clients send to the daemon. The daemon knows the commands only through this
/// class.</summary>
internal static class DaemonCommands
{
    public const string ExitOnEofVariable = RehearseCommand.ExitOnEofVariable;

    public static bool IsQuery(string[] words) => InProcessInvocation.CanRunInProcess(words);

    public static bool IsChange(string[] words) => ChangeInterceptor.CanIntercept(words);

    public static async Task<(int Code, string Output, string Error)> RunQuery(
        string[] words, Cib cib, bool mayColor, bool mayReadLogs)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var code = await CommandTree.RunInProcess(words, new InProcessInvocation(mayColor)
        {
            Output = output, Error = error, MayReadLogs = mayReadLogs, Cib = cib,
        });
        return (code, output.ToString(), error.ToString());
    }

    /// <summary>Returns the change that the command would send, or else its exit code and message.</summary>
    public static async Task<(RequestedChange? Change, int Code, string Error)> ChangeOf(string[] words, Cib cib)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var interceptor = new ChangeInterceptor { Output = output, Error = error, Cib = cib };
        var code = await CommandTree.RunInProcess(words, interceptor);
        return (interceptor.Captured, code, $"{error}{output}".Replace("ha: ", "", StringComparison.Ordinal).Trim());
    }
}
