using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Node.Api;

/// <summary>What people send, before it may enter the log: who did it is the account that the kernel names, when is
/// this node's time, and names are names. Nothing of that is taken from the client's text.</summary>
internal static class ChangeSigning
{
    private static readonly string[] s_fencingActions = ["reboot", "off", "on"];

    /// <summary>Puts the person and the time into a change, and looks at its names.</summary>
    /// <param name="cib">The state, which knows the nodes.</param>
    /// <param name="change">As it came.</param>
    /// <param name="person">The account at the other end of the connection.</param>
    /// <param name="now">Seconds since 1970.</param>
    /// <param name="signed">What may go on.</param>
    /// <returns>Null, or why it may not.</returns>
    public static string? Sign(Cib cib, CibChange change, string person, long now, out CibChange signed)
    {
        signed = change switch
        {
            CibChange.ConfirmOff off => off with { Person = person, At = now, Reason = PlainText.Line(off.Reason) },
            CibChange.RequestFencing fencing => new CibChange.RequestFencing(new FencingRecord
            {
                Id = fencing.Record.Id,
                Target = fencing.Record.Target,
                Action = fencing.Record.Action,
                Reason = PlainText.Line(fencing.Record.Reason),
                Origin = person,
                RequestedAt = now,
            }),
            CibChange.RequestMove move => move with { At = now, Reason = PlainText.Line(move.Reason) },
            CibChange.SetConfiguration set => set with { Reason = PlainText.Line(set.Reason) },
            CibChange.SetAttribute set => set with { Reason = PlainText.Line(set.Reason) },
            CibChange.SetMeta set => set with { Reason = PlainText.Line(set.Reason) },
            CibChange.SetProperty set => set with { Reason = PlainText.Line(set.Reason) },
            CibChange.SetTicket set => set with { Reason = PlainText.Line(set.Reason) },
            CibChange.Cleanup cleanup => cleanup with { Reason = PlainText.Line(cleanup.Reason) },
            _ => change,
        };
        return signed switch
        {
            CibChange.SetConfiguration set => NameChecks.FirstProblem(set.Configuration),
            CibChange.ConfirmOff off => NoNode(cib, off.Node),
            CibChange.RequestFencing { Record: var record } when !s_fencingActions.Contains(record.Action) =>
                $"'{NameChecks.Shown(record.Action)}' is no way to fence; write one of: {string.Join(", ", s_fencingActions)}",
            CibChange.RequestFencing { Record: var record } => NoName(record.Id) ?? NoNode(cib, record.Target),
            CibChange.SetAttribute set => NoName(set.Name),
            CibChange.SetMeta set => NoName(set.Name),
            CibChange.SetProperty set => NoName(set.Name),
            CibChange.SetTicket set => NoName(set.Id)
                ?? set.Attributes.Select(pair => NoName(pair.Name)).FirstOrDefault(problem => problem is not null),
            _ => null,
        };
    }

    private static string? NoName(string name) => NameChecks.Problem(name) is { } problem
        ? $"'{NameChecks.Shown(name)}' cannot be a name: {problem}"
        : null;

    // A node that joined is known before a file names it.
    private static string? NoNode(Cib cib, string name) =>
        cib.Configuration.Nodes.Any(node => node.Name == name) || cib.Status.Find(name) is not null
            ? null
            : $"there is no node '{NameChecks.Shown(name)}'";
}
