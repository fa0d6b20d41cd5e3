using Ha.InformationBase.Checks;
using Ha.Resources.Checks;

namespace Ha.Balancing;

/// <summary>Finds the check scripts of a balancer that this host cannot run.</summary>
internal static class CheckScripts
{
    public static IEnumerable<string> Problems(Balancer balancer) => balancer.Servers.Select(server => server.Check)
        .Append(balancer.ServersOf.Length > 0 ? balancer.Check : null)
        .Where(check => check is { Command.IsEmpty: false })
        .Select(check => ScriptProblems.Of(check!.User, check.Command)).OfType<string>().Distinct();

    /// <summary>Returns why this host cannot start a check's script; null if it can, or there is none.</summary>
    public static string? WhyCannotRun(ServiceCheck check) =>
        check.Command.IsEmpty ? null : ScriptProblems.WhyCannotRun(check.User, check.Command);
}
