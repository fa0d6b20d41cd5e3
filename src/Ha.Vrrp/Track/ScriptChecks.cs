using Ha.Balancing;
using Ha.Resources.Checks;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Track;

/// <summary>Finds the check and notify scripts in a VRRP configuration that this host would refuse or fail to run, for
/// example because their user does not exist. The problem can then be reported before a script is needed.</summary>
public static class ScriptChecks
{
    /// <summary>Returns one message for each script that would be refused, or would not get root.</summary>
    public static IReadOnlyList<string> Of(ResolvedVrrpConfig config)
    {
        var calls = config.Checks.Where(check => !check.Command.IsEmpty)
            .Select(check => (Name: $"check '{check.Id}'", User: ScriptAccount.OfTrackScript(check.User, check.Command), Command: check.Command))
            .Concat(config.Balancers.SelectMany(balancer => balancer.Servers.Select(server => server.Check)
                .Where(check => check is { Command.IsEmpty: false }).Distinct()
                .Select(check => (Name: $"check of balancer '{balancer.Id}'", User: check!.User, Command: check.Command))))
            .Concat(config.Routers.Select(router => router.Source).Distinct().SelectMany(router =>
                router.NotifyOf.Select(role => (Key: $"notify-{role.Key}", role.Value)).Append((Key: "notify", Value: router.Notify))
                    .Where(call => !call.Value.IsEmpty)
                    .Select(call => (Name: $"{call.Key} of '{router.Id}'", User: router.NotifyUser, Command: call.Value))));
        return
        [
            .. from call in calls
               let problem = ScriptProblems.Of(call.User, call.Command)
               where problem is not null
               select $"{call.Name}: {problem}",
            .. from check in config.Checks
               where !check.Command.IsEmpty
               let user = ScriptAccount.OfTrackScript(check.User, check.Command)
               where user != check.User
               select $"check '{check.Id}': the script runs as {user} instead of root, because {ScriptSecurity.Problem(check.Command)}; set 'user' in the check",
        ];
    }

    /// <summary>True if a changed file has a balancer's script with a new problem, which would take out healthy
    /// servers.</summary>
    internal static bool AddsProblem(ResolvedVrrpConfig running, ResolvedVrrpConfig changed) =>
        changed.Balancers.SelectMany(CheckScripts.Problems)
            .Except(running.Balancers.SelectMany(CheckScripts.Problems)).Any();
}
