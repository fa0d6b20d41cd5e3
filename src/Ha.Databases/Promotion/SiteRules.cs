namespace Ha.Databases.Promotion;

/// <summary>What a node sees of the other site. The names are a stored format.</summary>
public enum UpstreamState
{
    /// <summary>It does not respond, so it may still accept writes.</summary>
    Unreachable,

    /// <summary>It accepts writes.</summary>
    Primary,

    /// <summary>It is read-only, and has WAL that this node lacks.</summary>
    Ahead,

    /// <summary>It is read-only, and this node has all its WAL.</summary>
    Standby,
}

/// <summary>Decides when a site may change its role. Two sites share no quorum and cannot fence each other, so only an
/// administrator makes such a change.</summary>
public static class SiteRules
{
    /// <summary>The stored roles of a site. The two in between last until the agent has promoted a server.</summary>
    public const string Standby = "standby", Promoting = "promoting", Forced = "promoting-forced", Primary = "primary";

    /// <summary>The role of a former primary site that has found the other one promoted. It is read-only, and keeps its
    /// data until an administrator decides.</summary>
    public const string Replaced = "replaced";

    /// <summary>True if a site with this stored role has no primary of its own.</summary>
    public static bool IsStandby(string role) => role is not ("" or Primary);

    /// <summary>Returns why a standby site must not be promoted, or null.</summary>
    public static string? WhyNotPromoted(UpstreamState upstream, string resource, bool isForced) => upstream switch
    {
        UpstreamState.Primary => $"The other site still accepts writes. Run 'ha db demote-site {resource}' there first.",
        UpstreamState.Ahead when !isForced => "The other site has WAL that this site has not received. Wait until 'ha status' shows that it has caught up. "
            + "If both sites have accepted writes, it never will. To give up that WAL, add --accept-loss.",
        UpstreamState.Unreachable when !isForced => "The other site does not respond, so it may still accept writes, and its last commits may be missing here. "
            + "Make sure that its database is off and stays off, then add --accept-loss.",
        _ => null,
    };

    /// <summary>Returns why the primary site must not become a standby, or null.</summary>
    public static string? WhyNotDemoted(UpstreamState upstream, bool isForced) => upstream switch
    {
        _ when isForced => null,
        UpstreamState.Primary => "The other site is already a primary. To follow it, this site must discard the commits that it never sent there. Save them if you need them, then add --accept-loss.",
        UpstreamState.Unreachable => "The other site does not respond, so it could not take over. Check the parameter upstream, and that site's pg_hba.conf and status. "
            + "To make this site read-only anyway, as after a drill, add --accept-loss.",
        _ => null,
    };
}
