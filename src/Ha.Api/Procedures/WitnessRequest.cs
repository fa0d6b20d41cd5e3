using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Api.Procedures;

/// <summary>What a witness asks the cluster to do about its own patch, stored in a transient attribute of the
/// witness.</summary>
/// <param name="Action">An action of the API, <see cref="Abandoned"/> or <see cref="Booted"/>.</param>
/// <param name="Id">The ID of the procedure.</param>
/// <param name="Boot">The current boot of the witness's host.</param>
internal sealed record WitnessRequest(string Action, string Id, string Boot)
{
    /// <summary>The command has exited before the patch has ended.</summary>
    public const string Abandoned = "abandoned";

    /// <summary>The host has booted since the patch began.</summary>
    public const string Booted = "booted";

    private const string Empty = "-";
    private const int MaxWordLength = 100;
    private const int MaxTextLength = 500;

    public long TimeoutSeconds { get; init; }

    public bool Reboots { get; init; }

    /// <summary>The process ID of the command; empty if the patch is unattended.</summary>
    public string Client { get; init; } = "";

    /// <summary>The reason for a start, or the error of the update.</summary>
    public string Text { get; init; } = "";

    /// <summary>Returns true if the node has a request, which may be unreadable.</summary>
    public static bool IsPending(NodeState? state) => TextOf(state) is not null;

    /// <summary>Returns a node's request, or null if it has no readable one.</summary>
    public static WitnessRequest? Of(NodeState state) =>
        PlainText.Line(TextOf(state) ?? "").Split(' ', 7) is
            [var action, var id, var boot, var timeout, var reboots, var client, var text] words
        && words.SkipLast(1).All(word => word.Length is > 0 and <= MaxWordLength)
        && long.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? new WitnessRequest(action, Read(id), Read(boot))
            {
                TimeoutSeconds = seconds, Reboots = reboots == "reboot", Client = Read(client), Text = Cut(text),
            }
            : null;

    /// <summary>Returns the change that removes a node's request.</summary>
    public static CibChange.SetAttribute Remove(string node) =>
        new(node, AttributeKeys.PatchRequest.Name, null, IsPermanent: false, "");

    /// <summary>Returns the change that publishes this request, as "ACTION ID BOOT TIMEOUT REBOOT CLIENT
    /// TEXT".</summary>
    public CibChange Store(string node) => Remove(node) with
    {
        Value = FormattableString.Invariant(
            $"{Action} {Word(Id)} {Word(Boot)} {TimeoutSeconds} {(Reboots ? "reboot" : Empty)} {Word(Client)} {Cut(Text)}"),
    };

    private static string? TextOf(NodeState? state) =>
        AttributeKeys.PatchRequest.TextOf(state);

    private static string Word(string value) => value.Length > 0 ? value : Empty;

    private static string Read(string word) => word == Empty ? "" : word;

    private static string Cut(string text) => string.Concat(text.EnumerateRunes().Take(MaxTextLength));
}
