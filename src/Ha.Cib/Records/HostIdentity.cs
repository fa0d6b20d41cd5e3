using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>What the hardware says about two hosts.</summary>
public enum MachineMatch
{
    /// <summary>They have no kind of identifier in common.</summary>
    Unknown,

    /// <summary>They are one machine, or one is an exact clone of the other.</summary>
    Same,

    /// <summary>They are two machines, or one in which a part was replaced.</summary>
    Doubtful,

    /// <summary>They are two machines.</summary>
    Different,
}

/// <summary>One boot of one machine. Nothing in it comes from a file, because files are copied with a virtual machine.
/// All values are short digests.</summary>
/// <remarks>A daemon appends <see cref="Text"/> to the incarnation in its node report. Every release stores that
/// unchanged, so the CIB names the boot that a node's history is about, until the node shuts down or is
/// fenced.</remarks>
/// <param name="Boot">The boot ID.</param>
/// <param name="Uuid">The system UUID of the firmware (DMI); empty if there is no real one.</param>
/// <param name="Cards">The permanent MAC addresses, sorted.</param>
public sealed partial record HostIdentity(string Boot, string Uuid, ValueList<string> Cards)
{
    private const int MaxCards = 8;

    /// <summary>The stored form. It has no period, which separates the parts of an incarnation.</summary>
    public string Text => string.Join('_', ["host", Boot, Uuid, .. Cards]);

    /// <summary>Returns the identity of a host with these identifiers.</summary>
    public static HostIdentity Of(string boot, string uuid, IEnumerable<string> cards) => new(
        DigestOf(boot), uuid.Length == 0 ? "" : DigestOf(uuid),
        [.. cards.Select(DigestOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Take(MaxCards)]);

    /// <summary>Returns the identity in an incarnation, or null if it has none, as in release 1.0.</summary>
    public static HostIdentity? In(string? incarnation) =>
        Pattern().Match(incarnation ?? "") is { Success: true, Groups: var parts }
            ? new HostIdentity(parts[1].Value, parts[2].Value, [.. parts[3].Captures.Select(card => card.Value)])
            : null;

    /// <summary>Compares the hardware. A UUID that disagrees with the cards proves nothing: Hyper-V copies the UUID
    /// with a virtual machine, and a new mainboard changes it.</summary>
    public MachineMatch Match(HostIdentity other)
    {
        bool? hasSameUuid = Uuid.Length == 0 || other.Uuid.Length == 0 ? null : Uuid == other.Uuid;
        bool? sharesCard = Cards.IsEmpty || other.Cards.IsEmpty ? null : Cards.Any(other.Cards.Contains);
        return (hasSameUuid, sharesCard) switch
        {
            (null, null) => MachineMatch.Unknown,
            (not false, not false) => MachineMatch.Same,
            (false, not true) => MachineMatch.Different,
            _ => MachineMatch.Doubtful,
        };
    }

    private static string DigestOf(string value) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, 4);

    [GeneratedRegex(@"(?:^|\.)host_([0-9a-f]{8})_([0-9a-f]{8})?(?:_([0-9a-f]{8})){0,8}(?:\.|$)")]
    private static partial Regex Pattern();
}
