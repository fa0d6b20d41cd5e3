using Ha.InformationBase.Checks;

namespace Ha.Balancing;

/// <summary>Keeps a server's previous check while the script of its new check cannot run on this host. A typo, or a
/// script that is installed after the change, would otherwise take out all healthy servers.</summary>
internal static class DeferredChecks
{
    /// <summary>Returns the servers with the checks to run now, and a message if any is a previous one.</summary>
    /// <param name="configured">The servers with their configured checks.</param>
    /// <param name="previous">The last result.</param>
    /// <param name="whyCannotRun">Returns why a check's script cannot run; null if it can, or there is none.</param>
    public static (List<ServerStatus> Servers, string Problem) Apply(
        IEnumerable<ServerStatus> configured, List<ServerStatus> previous, Func<ServiceCheck, string?> whyCannotRun)
    {
        var (servers, problem) = (configured.ToList(), "");
        var known = previous.ToLookup(one => one.Server.Target, one => one.Server);
        for (var index = 0; index < servers.Count; index++)
        {
            if (servers[index].Server is { Check: { } check } server && known[server.Target].FirstOrDefault() is { } old
                && old.Check != check && whyCannotRun(check) is { } reason)
            {
                servers[index] = servers[index] with { Server = server with { Check = old.Check } };
                problem = $"the changed health check is not in effect yet: {reason}; correct check.command or install the script before the balancer restarts";
            }
        }

        return (servers, problem);
    }
}
