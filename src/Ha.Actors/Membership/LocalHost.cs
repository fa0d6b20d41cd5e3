using Ha.InformationBase.Records;

namespace Ha.Actors.Membership;

/// <summary>The host that a daemon runs on.</summary>
/// <param name="Identity">The machine and its boot.</param>
/// <param name="Uptime">Returns the time since that boot. It does not block.</param>
/// <param name="IsConfirmed">True if an administrator has confirmed that this host is the node now.</param>
public sealed record LocalHost(HostIdentity Identity, Func<TimeSpan> Uptime, bool IsConfirmed = false);
