using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Resources.Agents;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Postgres.Replication;

/// <summary>The promoted role in a standby site. The leader's server stays in recovery, but its node has the virtual
/// IP. When the site changes its role, that server is promoted or demoted in place.</summary>
internal sealed class SiteLeader(PostgresServer server, UpstreamWatch upstream)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly SiteFacts _site = server.Site;
    private readonly InstanceFacts _stored = server.Site.Stored;
    private Task<(int Code, string Reason)>? _change;
    private bool _isFirst = true;

    private string Role => _stored.Option(DatabaseNames.Site);

    /// <summary>Carries out an operation.</summary>
    /// <param name="usual">Runs the operation as in a cluster that has no second site.</param>
    public async Task<(int Code, string Reason)> Operate(
        DatabaseInstance instance, AgentRequest request, Func<Task<(int Code, string Reason)>> usual)
    {
        if (_isFirst && server.DataDirectory.Control().Control is { } control)
        {
            _site.Known = (control.SystemId, control.Timeline);
            _site.IsLeader = SiteRules.IsStandby(Role) && _stored.Option(DatabaseNames.Leader) == _site.Self;
        }

        _isFirst = false;
        switch (request.Action)
        {
            case OperationName.Monitor:
                return await Monitor(instance, isProbe: request.Interval == TimeSpan.Zero, usual);
            case OperationName.Promote when SiteRules.IsStandby(Role):
                return await Lead() is [_, ..] error ? (Failed, error) : (Ok, "");
            case OperationName.Promote when await upstream.WhyNoPrimary() is [_, ..] refusal:
                return (Failed, refusal);
            case OperationName.Start or OperationName.Stop or OperationName.Demote:
                await (_change ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _change = null;
                Resign();
                break;
        }

        return await usual();
    }

    private async Task<(int Code, string Reason)> Monitor(
        DatabaseInstance instance, bool isProbe, Func<Task<(int Code, string Reason)>> usual)
    {
        if (_change is { IsCompleted: true } ended)
        {
            _change = null;
            if (await ended is (not Ok, var error))
            {
                return (FailedPromoted, error);
            }
        }

        if ((_change ??= BeginChange(instance)) is not null)
        {
            return (RunningPromoted, "");
        }

        var (code, reason) = await usual();
        if (code == NotRunning)
        {
            Resign();
        }

        return !_site.IsLeader ? (code, reason) : code switch
        {
            Degraded when !isProbe => (DegradedPromoted, reason),
            Ok or Degraded => (RunningPromoted, ""),
            Failed => (FailedPromoted, reason),
            _ => (code, reason),
        };
    }

    private Task<(int Code, string Reason)>? BeginChange(DatabaseInstance instance) => (Role, instance.Role) switch
    {
        ("", _) => null,
        _ when !_site.IsActive || server.Facts.IsPaused => null,
        (SiteRules.Standby or SiteRules.Replaced, ServerRole.Primary) => Demote(instance),
        (not (SiteRules.Standby or SiteRules.Replaced), ServerRole.Standby) when _site.IsLeader => Promote(instance),
        (SiteRules.Promoting or SiteRules.Forced, ServerRole.Primary) => Promote(instance),
        _ => null,
    };

    private async Task<(int Code, string Reason)> Demote(DatabaseInstance instance)
    {
        await Lead();
        return await instance.Demote(s_timeout, hasSuccessor: false);
    }

    // As the last primary of a new record, the leader first fetches what the site's other servers have received.
    private async Task<(int Code, string Reason)> Promote(DatabaseInstance instance)
    {
        if (instance.Role != ServerRole.Primary && await upstream.CancelOutdatedPromotion())
        {
            return (Ok, "");
        }

        var record = new SyncRecord(
            server.Time.GetUtcNow().ToUnixTimeSeconds(), _site.Known.SystemId, _site.Self,
            SyncRecord.Sorted(server.EligibleNodes.Except([_site.Self])), server.Settings.Rule.Needed,
            new WalPosition(Math.Max(server.DataDirectory.LatestTimeline() - 1, 0), 0));
        if (_stored.Record is null && await _stored.CommitRecord(null, record, CancellationToken.None) is [_, ..] error)
        {
            return (Failed, error);
        }

        var result = await instance.Promote(s_timeout, CancellationToken.None);
        if (result.Code == Ok)
        {
            Resign();
            static string Finish(string role) => role == SiteRules.Standby ? role : SiteRules.Primary;
            await _stored.UpdateOption(DatabaseNames.Site, Finish, CancellationToken.None);
        }

        return result;
    }

    private async Task<string> Lead()
    {
        _site.IsLeader = true;
        await server.Facts.PublishScore(PromotionScoreRules.Primary, CancellationToken.None);
        await server.Facts.PublishSwitchover(null, CancellationToken.None);
        return await _stored.UpdateOption(DatabaseNames.Leader, _ => _site.Self, CancellationToken.None);
    }

    // A stop must not wait for the cluster, which may have no quorum.
    private void Resign()
    {
        _site.IsLeader = false;
        _ = _stored.UpdateOption(DatabaseNames.Leader, node => node == _site.Self ? "" : node, CancellationToken.None);
    }
}
