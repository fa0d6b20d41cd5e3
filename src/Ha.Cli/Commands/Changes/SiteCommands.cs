using System.CommandLine;
using Ha.Api;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The commands that change which of two sites has the primary of a PostgreSQL database.</summary>
internal static class SiteCommands
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    // A site that was just demoted needs a moment until it answers as a standby.
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(30);

    public static Command Promote() =>
        Make("promote-site", "Make this standby site of a PostgreSQL database accept writes", isPromotion: true);

    public static Command Demote() =>
        Make("demote-site", "Make this site of a PostgreSQL database read-only, so that it can follow the other site", isPromotion: false);

    private static Command Make(string verb, string description, bool isPromotion)
    {
        var (name, flags) = (Arguments.Name("resource", "The database resource"), new ChangeFlags());
        var loss = new Option<bool>("--accept-loss") { Description = "Continue even if commits are lost that only one site has" };
        var command = new Command(verb, description) { name, loss };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, id, isForced) =
                (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(name), parsed.GetValue(loss));
            bool IsDecided(DatabaseView one) =>
                Obstacle(one, isPromotion) is not null || Refusal(one, isPromotion, isForced) is null;
            call.Note($"Checking the other site, for up to {s_settleTime.TotalSeconds:0} s.");
            var (database, code) = await Await(parsed, id, s_settleTime, IsDecided, cancel);
            if (database is null || Refusal(database, isPromotion, isForced) is not null)
            {
                return database is null ? code : call.Fail(ExitCode.Refused, Refusal(database, isPromotion, isForced)!);
            }

            if (!isPromotion)
            {
                call.Note("A demotion ends all writes at this site. Replication slots do not follow to the other site, and can be dropped here.");
            }

            var role = !isPromotion ? SiteRules.Standby
                : database.Upstream == UpstreamState.Standby ? SiteRules.Promoting : SiteRules.Forced;
            code = await ChangeRun.Submit(
                parsed, flags, cancel, named: null, _ => null,
                (reason, _) => new CibChange.SetProperty(database.NameOf(DatabaseNames.Site), role, reason));
            var wait = ChangeRun.WaitOf(call, parsed, flags, mustWait: !parsed.GetValue(flags.NoWait));
            return code != ExitCode.Ok || parsed.GetValue(flags.DryRun) || wait is null ? code
                : await Finish(parsed, id, isPromotion, wait.Value, cancel);
        });
        return command;
    }

    private static async Task<int> Finish(
        ParseResult parsed, string id, bool isPromotion, TimeSpan wait, CancellationToken cancel)
    {
        bool IsDone(DatabaseView one) => one.Primary is not null == isPromotion && one.IsStandbySite != isPromotion;
        var (call, (database, code)) =
            (CommandRoot.InvocationOf(parsed), await Await(parsed, id, wait, IsDone, cancel));
        if (database is null || !IsDone(database))
        {
            return database is null ? code : call.Fail(
                ExitCode.TimedOut, isPromotion && database.SiteRole is SiteRules.Standby or SiteRules.Replaced
                ? "The promotion was canceled, because the other site is no longer known to be read-only."
                : $"The site is still changing its role, and the cluster continues with that. Run 'ha why {id}' for details.");
        }

        call.Note(isPromotion ? $"This site accepts writes. Its primary is on {database.Primary}."
            : "This site is read-only. It follows the other site once that has a primary.");
        return ExitCode.Ok;
    }

    // Returns a refusal that waiting would not change.
    private static string? Obstacle(DatabaseView database, bool isPromotion)
    {
        if (isPromotion ? !database.IsStandbySite : database.SiteRole == SiteRules.Standby)
        {
            return $"This is already the {(isPromotion ? "primary" : "standby")} site of {database.Id}.";
        }

        if (!isPromotion && !database.HasUpstream)
        {
            return $"{database.Id} has no other site that could have the primary. Set the parameter upstream of ha:postgresql to that site's virtual IP.";
        }

        return MaintenanceRules.IsUnmanaged(database.Cib, database.Id, database.PromotedNode ?? "")
            ? $"{database.Id} is in maintenance mode or unmanaged, so its site cannot change its role. Run 'ha resume' first." : null;
    }

    private static string? Refusal(DatabaseView database, bool isPromotion, bool isForced)
    {
        if (Obstacle(database, isPromotion) is { } obstacle)
        {
            return obstacle;
        }

        if (isPromotion && database.PromotedNode is null)
        {
            return $"No server of this site is ready to become the primary. Run 'ha why {database.Id}' for details.";
        }

        return isPromotion ? SiteRules.WhyNotPromoted(database.Upstream, database.Id, isForced)
            : SiteRules.WhyNotDemoted(database.Upstream, isForced);
    }

    // Returns the last state, also if it never met the condition.
    private static async Task<(DatabaseView? Database, int Code)> Await(
        ParseResult parsed, string id, TimeSpan limit, Func<DatabaseView, bool> holds, CancellationToken cancel)
    {
        var time = TimeProvider.System;
        for (var began = time.GetTimestamp(); ; await Task.Delay(s_pollInterval, time, cancel))
        {
            var read = await DatabaseCommands.Read(parsed, id, cancel);
            if (read.Database is null || holds(read.Database) || time.GetElapsedTime(began) > limit)
            {
                return read;
            }
        }
    }
}
