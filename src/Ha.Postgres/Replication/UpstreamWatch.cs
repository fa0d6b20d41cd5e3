using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Postgres.Server;

namespace Ha.Postgres.Replication;

/// <summary>Observes the other site, and begins to follow it when this site is new or was demoted.</summary>
internal sealed class UpstreamWatch(PostgresServer server)
{
    // A switchover of the other site is no reason for a warning.
    private static readonly TimeSpan s_reportAfter = TimeSpan.FromSeconds(10);

    // A demoted site is rewound, and may replay its WAL for a while before it connects.
    private static readonly TimeSpan s_followTimeout = TimeSpan.FromSeconds(30);

    private readonly SiteFacts _site = server.Site;
    private readonly InstanceFacts _stored = server.Site.Stored;
    private readonly StallTimer _silence = new(server.Time);
    private readonly StallTimer _unfollowed = new(server.Time);
    private readonly PeriodicCheck<UpstreamAnswer?> _probe =
        new(server.Time, TimeSpan.FromSeconds(2), null, PostgresServer.IsExpected);

    private volatile UpstreamAnswer? _answer;

    /// <summary>Does the periodic work. Returns a warning, or empty.</summary>
    public async Task<string> Reconcile(ServerRole role, CancellationToken cancel)
    {
        var (address, site) = (server.Settings.Upstream, _stored.Option(DatabaseNames.Site));
        var answer = _answer = address.Length == 0 ? null : _probe.Poll(Probe);
        (_site.Address, _site.IsReachable) = (address, answer?.Server is not null);
        if (answer?.Server is { } other)
        {
            _site.Known = (other.SystemId, other.Position.Timeline);
        }

        await _stored.Publish(DatabaseNames.Upstream, address.Length == 0 ? null : $"{StateOf(answer)}", cancel);
        if (!server.Facts.IsPaused)
        {
            if (!SiteRules.IsStandby(site) && _stored.Record?.Primary == _site.Self && IsReplacedBy(answer))
            {
                await RecordReplacement(cancel);
            }

            MarkRole(site is SiteRules.Standby or SiteRules.Replaced && !_stored.IsPrimaryUp);
            await (answer is { IsPrimary: true } && role != ServerRole.Primary
                ? Follow(site, cancel) : Task.CompletedTask);
        }

        var isSilent = _silence.Add(answer is { Server: null }) > s_reportAfter;
        var isUnfollowed = s_followTimeout < _unfollowed.Add(answer is { Server: not null, IsPrimary: false }
            && server.LastStatus is { IsPrimary: true } own && !own.Standbys.Any(IsOfOtherSite));
        return site == SiteRules.Replaced ? Replaced
            : isUnfollowed ? $"the other site at {address} does not replicate from this one, so it cannot take over without a loss. Run 'ha status' there"
            : role == ServerRole.Standby && _stored.IsPrimaryUp ? ""
            : isSilent ? $"the other site at {address} is not available ({answer!.Error})" : Warning(role, site, answer);
    }

    /// <summary>Returns why no server of this site may accept writes, or empty.</summary>
    public async Task<string> WhyNoPrimary()
    {
        if (server.Settings.Upstream is not [_, ..] address)
        {
            return "";
        }

        if (_stored.Record is null && !server.LastRole.WasPrimary && !server.IsChosen)
        {
            return $"this is a new standby site, and it has not reached the primary at {address} yet. Check the parameter upstream";
        }

        var answer = _answer ?? await Probe();
        if (IsReplacedBy(answer))
        {
            await RecordReplacement(CancellationToken.None);
            return Replaced;
        }

        return _stored.Record is null && answer is { IsPrimary: true } ? $"the other site at {address} has a primary" : "";
    }

    /// <summary>Asks the other site again, because the request may have waited. Returns true if this site must stay
    /// read-only.</summary>
    public async Task<bool> CancelOutdatedPromotion()
    {
        var isForced = _stored.Option(DatabaseNames.Site) == SiteRules.Forced;
        var answer = server.Settings.Upstream.Length == 0 ? null : await Probe();
        if (answer is not { IsPrimary: true } && (isForced || answer?.Server is not null))
        {
            return false;
        }

        const string text = "the promotion of this site was canceled, because the other site is no longer known to be read-only";
        var role = isForced && _stored.Record is not null ? SiteRules.Replaced : SiteRules.Standby;
        await _stored.UpdateOption(DatabaseNames.Site, _ => role, CancellationToken.None);
        await _stored.PublishEvent(text, CancellationToken.None);
        return true;
    }

    private static bool IsOfOtherSite((string Name, string State, ulong Flushed) standby) =>
        standby.Name.StartsWith(UpstreamProbe.NamePrefix, StringComparison.Ordinal);

    private string Replaced =>
        $"the other site has become the primary site, so this one is read-only. Save any rows that only this site has, then run 'ha db demote-site {_stored.Resource} --accept-loss'";

    // Only the primary or its successor may ask, because a standby that lags has an older timeline anyway.
    private bool IsReplacedBy(UpstreamAnswer? answer) => answer is { IsPrimary: true, Server: { } other }
        && other.SystemId == _stored.Record?.SystemId && server.DataDirectory.LatestTimeline() is > 0 and var own
        && other.Position.Timeline > own;

    private Task<string> RecordReplacement(CancellationToken cancel) =>
        _stored.UpdateOption(DatabaseNames.Site, role => SiteRules.IsStandby(role) ? role : SiteRules.Replaced, cancel);

    private async Task<UpstreamAnswer?> Probe() =>
        await UpstreamProbe.Run(server.Remote, server.Settings.Upstream, _site.IsFollowing ? server.OwnSlot : null);

    private UpstreamState StateOf(UpstreamAnswer? answer) => answer switch
    {
        not { Server: not null } => UpstreamState.Unreachable,
        { IsPrimary: true } => UpstreamState.Primary,
        { Server: var other } when server.LastStatus is { } own && own.SystemId == other.SystemId
            && !other.Position.MayExceed(new(server.DataDirectory.LatestTimeline(), own.Lsn)) => UpstreamState.Standby,
        _ => UpstreamState.Ahead,
    };

    private string Warning(ServerRole role, string site, UpstreamAnswer? answer)
    {
        if (role == ServerRole.Primary && answer is { IsPrimary: true })
        {
            return $"both this site and the one at {_site.Address} accept writes, so their data diverges. Run 'ha db demote-site {_stored.Resource}' on one of them";
        }

        return site != SiteRules.Standby || !_site.IsLeader ? ""
            : _site.Address.Length == 0 ? "this is a standby site, but the resource has no parameter upstream. Set it to the other site's virtual IP"
            : answer is { IsPrimary: false, Server: not null } ? $"neither site accepts writes. Run 'ha db promote-site {_stored.Resource}' on one of them" : "";
    }

    private void MarkRole(bool isStandby)
    {
        if (server.LastStatus is not null && (isStandby || _site.Address.Length > 0))
        {
            server.Configure((UpstreamProbe.RoleSetting, isStandby ? SiteRules.Standby : null));
        }
    }

    private async Task Follow(string site, CancellationToken cancel)
    {
        if (site.Length == 0 && _stored.Record is null)
        {
            await _stored.UpdateOption(DatabaseNames.Site, _ => SiteRules.Standby, cancel);
        }
        else if (site == SiteRules.Standby && !_stored.IsPrimaryUp && _stored.Record?.SystemId == _site.Known.SystemId)
        {
            await _stored.UpdateOption(DatabaseNames.Record, _ => "", cancel);
        }
    }
}
