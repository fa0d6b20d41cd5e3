using Ha.Vrrp.Config;

namespace Ha.Vrrp.Track;

/// <summary>Finds the check and notify scripts in a VRRP configuration that this host would refuse to run, for example
/// because their user does not exist. The problem can then be reported before a script is needed.</summary>
public static class ScriptChecks
{
    /// <summary>Returns one message for each script that would be refused.</summary>
    public static IReadOnlyList<string> Of(ResolvedVrrpConfig config)
    {
        var calls = config.Checks.Where(check => !check.Command.IsEmpty)
            .Select(check => (Name: $"check '{check.Id}'", User: check.User, Command: check.Command))
            .Concat(config.Routers.Where(router => !router.Source.Notify.IsEmpty)
                .Select(router => (Name: $"notify of '{router.Settings.Id}'", User: router.Source.NotifyUser, Command: router.Source.Notify)));
        return
        [
            .. calls.Select(call => (call.Name, Problem: ScriptAccount.Prepare(call.User, [.. call.Command], out _)))
                .Where(call => call.Problem.Length > 0).Select(call => $"{call.Name}: {call.Problem}"),
        ];
    }
}
