using Ha.Api;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>Prepares a client's change for the log. The author comes from the socket credentials and the time from the
/// cluster clock, never from the client. Names are validated, and free text is reduced to one line.</summary>
internal static class ChangeStamping
{
    private static readonly string[] s_fencingActions = ["reboot", "off", "on"];

    /// <summary>Stamps a change with its author and time, and validates the names in it.</summary>
    /// <param name="cib">The CIB, used to check node names.</param>
    /// <param name="change">The change as received.</param>
    /// <param name="user">The authenticated user.</param>
    /// <param name="now">The current time in Unix seconds.</param>
    /// <param name="stamped">The stamped change.</param>
    /// <returns>The reason for rejecting the change, or null if it is valid.</returns>
    public static string? Stamp(Cib cib, CibChange change, string user, long now, out CibChange stamped)
    {
        stamped = change switch
        {
            CibChange.ConfirmOff off => off with { Person = user, At = now, Reason = PlainText.Line(off.Reason) },
            CibChange.RequestFencing fencing => new CibChange.RequestFencing(new FencingRecord
            {
                Id = fencing.Record.Id,
                Target = fencing.Record.Target,
                Action = fencing.Record.Action,
                Reason = PlainText.Line(fencing.Record.Reason),
                Origin = user,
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
        return stamped switch
        {
            CibChange.SetConfiguration set => NameChecks.FirstProblem(set.Configuration),
            CibChange.ConfirmOff off => ValidateNode(cib, off.Node),
            CibChange.RequestFencing { Record: var record } when !s_fencingActions.Contains(record.Action) =>
                $"'{NameChecks.ForDisplay(record.Action)}' is not a fencing action; use one of {string.Join(", ", s_fencingActions)}",
            CibChange.RequestFencing { Record: var record } => ValidateName(record.Id) ?? ValidateNode(
                cib, record.Target),
            CibChange.SetAttribute set => ValidateName(set.Name),
            CibChange.SetMeta set => ValidateName(set.Name),
            CibChange.SetProperty set => ValidateName(set.Name),
            CibChange.SetTicket set => ValidateName(set.Id)
                ?? set.Attributes.Select(pair => ValidateName(pair.Name)).FirstOrDefault(
                    problem => problem is not null),
            _ => null,
        };
    }

    private static string? ValidateName(string name) => NameChecks.Problem(name) is { } problem
        ? $"'{NameChecks.ForDisplay(name)}' is not a valid name: {problem}"
        : null;

    // Also accepts a node that appears only in the status, as a node does after it has joined but before it is added to
    // the configuration.
    private static string? ValidateNode(Cib cib, string name) =>
        cib.Configuration.Nodes.Any(node => node.Name == name) || cib.Status.Find(name) is not null
            ? null
            : $"there is no node '{NameChecks.ForDisplay(name)}'";
}
