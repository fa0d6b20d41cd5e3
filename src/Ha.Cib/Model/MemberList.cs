using System.Globalization;
using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>A node in the <see cref="MemberList"/>.</summary>
/// <param name="Id">The node's ID in the embedded engine. No other node of this cluster ever had it.</param>
/// <param name="Name">The node's name.</param>
/// <param name="Votes">The votes that the engine counts. They follow the votes in the configuration.</param>
/// <param name="Addresses">The node's address on each network.</param>
public sealed record ClusterMember(uint Id, string Name, int Votes, ValueList<string> Addresses)
{
    /// <summary>The votes that the node gets once it has joined and caught up; null if no change is pending.</summary>
    public int? WantedVotes { get; init; }

    /// <summary>True if the node's removal is committed and its votes are being taken out of the quorum.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>A join token is valid only if it was issued with this number. Raising it revokes the node's tokens,
    /// whichever node issued them.</summary>
    public int TokenSerial { get; init; }

    /// <summary>True if the node only votes; see <see cref="Witnesses"/>.</summary>
    public bool IsWitness { get; init; }

    /// <summary>The node's public key; empty until the cluster is converted, or until the node's host joins.</summary>
    public string Key { get; init; } = "";

    /// <summary>True if the other nodes accept only votes and its own status from this node.</summary>
    public bool IsRestricted { get; init; }

    /// <summary>True if the node has no vote until it joins.</summary>
    public bool IsLearner => Votes == 0 && WantedVotes is not null;
}

/// <summary>The committed list of a cluster's nodes with the embedded engine. Both nodes.conf and the nodes of the
/// configuration are derived from it.</summary>
/// <remarks>The list is stored as text in a runtime override of a cluster option, which older releases replicate and
/// keep without reading it. A change names the text that it replaces, so concurrent changes cannot fork the list, and
/// it does not use up a configuration revision.</remarks>
/// <param name="Revision">The revision of nodes.conf that this list corresponds to.</param>
/// <param name="LastId">The highest node ID ever assigned.</param>
/// <param name="Members">The nodes.</param>
public sealed record MemberList(long Revision, uint LastId, ValueList<ClusterMember> Members)
{
    /// <summary>The name of the cluster option that holds the list.</summary>
    public const string Option = "cluster-members";

    /// <summary>The field that marks a witness in the stored text.</summary>
    internal const string WitnessWord = "witness";

    private const string Leaving = "leaving";
    private const string Unchanged = "-";
    private const string Restricted = "restricted";
    private const string KeyPrefix = "key=";

    /// <summary>True if each node authenticates with its own key.</summary>
    public bool HasKeys => Members.Any(member => member.Key.Length > 0);

    /// <summary>Returns the committed list, or null if there is none, as with corosync.</summary>
    public static MemberList? Of(Configuration configuration) => Parse(TextOf(configuration));

    /// <summary>Returns the stored text of the committed list; empty if there is none.</summary>
    public static string TextOf(Configuration configuration)
    {
        foreach (var set in configuration.Properties)
        {
            if (set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal))
            {
                foreach (var pair in set.Values)
                {
                    if (pair.Name == Option)
                    {
                        return pair.Value ?? "";
                    }
                }
            }
        }

        return "";
    }

    /// <summary>Returns the CIB with startup-fencing off, if it has a member list and does not set that option. A
    /// member that has never joined was never given a resource, so there is nothing to fence.</summary>
    /// <param name="cib">The CIB.</param>
    /// <param name="isListExpected">True if the engine uses a member list. The first configuration can be committed
    /// just before the first list.</param>
    public static Cib WithStartupFencingDefault(Cib cib, bool isListExpected = false) =>
        (!isListExpected && TextOf(cib.Configuration).Length == 0)
        || OptionKeys.StartupFencing.TextOf(cib.Configuration) is not null
            ? cib
            : cib with
            {
                Configuration = cib.Configuration with
                {
                    Properties = cib.Configuration.Properties.Add(
                        AttributeSet.Of("member-defaults", [new NameValue(OptionKeys.StartupFencing.Name, "false")])),
                },
            };

    /// <summary>Parses the stored text. Additional fields of later releases are ignored.</summary>
    /// <returns>Null if the text is not a member list.</returns>
    public static MemberList? Parse(string text)
    {
        var parts = text.Split(';').Select(part => part.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        var members = parts.Skip(1).Select(ParseMember).ToList();
        return parts[0] is [var first, var second, ..] && Number(first) is { } revision && Number(second) is { } lastId
            && members.Count > 0 && !members.Contains(null)
                ? new MemberList(revision, (uint)lastId, members.OfType<ClusterMember>().ToValueList())
                : null;
    }

    /// <summary>Returns the stored text: "REVISION LAST-ID", then "; ID NAME VOTES PENDING SERIAL ADDRESSES" for each
    /// node, followed by "witness", "restricted" and "key=KEY" where they apply.</summary>
    public override string ToString() => string.Join(
        "; ",
        Members.Select(member => FormattableString.Invariant(
            $"{member.Id} {member.Name} {member.Votes} {PendingOf(member)} {member.TokenSerial} {string.Join(',', member.Addresses)}")
            + (member.IsWitness ? $" {WitnessWord}" : "") + (member.IsRestricted ? $" {Restricted}" : "")
                + (member.Key.Length > 0 ? $" {KeyPrefix}{member.Key}" : ""))
            .Prepend(FormattableString.Invariant($"{Revision} {LastId}")));

    /// <summary>Returns the named node, or null.</summary>
    public ClusterMember? Find(string name) => Members.FirstOrDefault(member => member.Name == name);

    /// <summary>Returns the list with the node of the same name replaced. The revision grows if nodes.conf
    /// changes.</summary>
    public MemberList With(ClusterMember changed) =>
        With(Members.Select(member => member.Name == changed.Name ? changed : member));

    /// <summary>Returns the list with other nodes. The revision grows if nodes.conf changes.</summary>
    public MemberList With(IEnumerable<ClusterMember> members)
    {
        var all = members.ToValueList();
        var next = this with { Members = all, LastId = all.Select(member => member.Id).Append(LastId).Max() };
        return next.HasSameNodes(this) ? next : next with { Revision = Revision + 1 };
    }

    /// <summary>Returns true if both lists give the engine the same nodes.</summary>
    public bool HasSameNodes(MemberList other) =>
        LastId == other.LastId && Members.Select(EnginePart).SequenceEqual(other.Members.Select(EnginePart));

    /// <summary>Returns the change that commits this list. It is rejected unless the committed list is still the one in
    /// <paramref name="seen"/>.</summary>
    /// <param name="seen">The configuration from which this list was computed.</param>
    /// <param name="description">The text of the event, without its subject; empty for no event.</param>
    public CibChange.SetProperty Replacing(Configuration seen, string description) =>
        new(Option, ToString(), description, seen.Property(Option) ?? "");

    private static ClusterMember EnginePart(ClusterMember member) =>
        member with { WantedVotes = null, IsLeaving = false, TokenSerial = 0, IsWitness = false };

    private static string PendingOf(ClusterMember member) =>
        member.IsLeaving ? Leaving : member.WantedVotes?.ToString(CultureInfo.InvariantCulture) ?? Unchanged;

    private static ClusterMember? ParseMember(string[] fields) =>
        fields is [var first, var name, var third, var pending, var fifth, var addresses, ..]
        && Number(first) is { } id && Number(third) is { } votes && Number(fifth) is { } serial
            ? new ClusterMember((uint)id, name, (int)votes, addresses.Split(',').ToValueList())
            {
                WantedVotes = (int?)Number(pending),
                IsLeaving = pending == Leaving,
                TokenSerial = (int)serial,
                IsWitness = fields.Skip(6).Contains(WitnessWord),
                IsRestricted = fields.Skip(6).Contains(Restricted),
                Key = fields.Skip(6).FirstOrDefault(word => word.StartsWith(KeyPrefix, StringComparison.Ordinal))
                    ?[KeyPrefix.Length..] ?? "",
            }
            : null;

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
