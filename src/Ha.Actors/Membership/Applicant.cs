using System.Globalization;
using System.Text.RegularExpressions;
using Ha.InformationBase.Records;

namespace Ha.Actors.Membership;

/// <summary>What a daemon says about its host when it wants to join an epoch. It travels in the incarnation of the
/// <c>Status</c> message, which release 1.0 does not read.</summary>
/// <param name="Daemon">The random ID of this run of the daemon.</param>
/// <param name="Host">The machine and its boot.</param>
/// <param name="Uptime">The time since that boot.</param>
/// <param name="IsConfirmed">True if an administrator has confirmed that this host is the node now.</param>
public sealed partial record Applicant(string Daemon, HostIdentity Host, TimeSpan Uptime, bool IsConfirmed)
{
    /// <summary>The form on the wire. The uptime is rounded down, so a boot never seems earlier than it was.</summary>
    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{Daemon}.{Host.Text}.up{(long)Uptime.TotalSeconds}{(IsConfirmed ? ".confirmed" : "")}");

    /// <summary>Returns null if the text names no host.</summary>
    public static Applicant? Parse(string text) =>
        HostIdentity.In(text) is { } host && Pattern().Match(text) is { Success: true, Groups: var parts }
            ? new Applicant(
                parts[1].Value, host, TimeSpan.FromSeconds(long.Parse(parts[2].Value, CultureInfo.InvariantCulture)),
                parts[3].Success)
            : null;

    [GeneratedRegex(@"^([^.]{1,64})\.[^.]+\.up([0-9]{1,10})(\.confirmed)?(?:\.|$)")]
    private static partial Regex Pattern();
}
