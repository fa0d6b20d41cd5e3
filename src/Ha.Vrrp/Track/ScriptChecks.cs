using Ha.Vrrp.Config;

namespace Ha.Vrrp.Track;

/// <summary>Which programs of a plan would not run on this host, and why: told before they are needed.</summary>
public static class ScriptChecks
{
    /// <summary>A sentence for each.</summary>
    public static IReadOnlyList<string> Of(VrrpPlan plan)
    {
        var calls = plan.Checks.Where(check => !check.Command.IsEmpty)
            .Select(check => (Name: $"check '{check.Id}'", User: check.User, Command: check.Command))
            .Concat(plan.Routers.Where(router => !router.Source.Notify.IsEmpty)
                .Select(router => (Name: $"notify of '{router.Settings.Id}'", User: router.Source.NotifyUser, Command: router.Source.Notify)));
        return
        [
            .. calls.Select(call => (call.Name, Problem: ScriptAccount.Prepare(call.User, [.. call.Command], out _)))
                .Where(call => call.Problem.Length > 0).Select(call => $"{call.Name}: {call.Problem}"),
        ];
    }
}
