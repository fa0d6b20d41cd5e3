using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Access;
using Ha.Daemon.Api;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Service;

/// <summary>Runs the command lines that clients send to the daemon.</summary>
internal sealed class DaemonCommands : ICommandLines
{
    public Task<HostAnswer[]> RunForAdmin(HostRequest request, string node, string principal) =>
        AdminRelay.Run(request, node, principal);

    public bool IsQuery(string[] words) => InProcessInvocation.CanRunInProcess(words);

    public bool IsChange(string[] words) => ChangeInterceptor.CanIntercept(words);

    public async Task<(int Code, string Output, string Error)> RunQuery(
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

    public async Task<(RequestedChange? Change, int Code, string Error)> ChangeOf(string[] words, Cib cib)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var interceptor = new ChangeInterceptor { Output = output, Error = error, Cib = cib };
        var code = await CommandTree.RunInProcess(words, interceptor);
        return (interceptor.Captured, code, $"{error}{output}".Replace("ha: ", "", StringComparison.Ordinal).Trim());
    }
}
