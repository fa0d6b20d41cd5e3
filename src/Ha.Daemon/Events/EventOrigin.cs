using Ha.Actors.Replication;
using Ha.Api;
using Ha.Health;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>Extracts the author and the reason from a change.</summary>
internal static class EventOrigin
{
    /// <summary>Returns the user who made a change. The account is empty if the cluster made it.</summary>
    public static Author AuthorOf(CommittedChange committed) =>
        Author.Parse(PlainText.Line(committed.Principal)) is { Login: not null } author
            ? author : new Author(WhoOf(committed), null);

    /// <summary>Returns " by AUTHOR" if a user made the change through sudo or su, and otherwise nothing.</summary>
    public static string ByLogin(CommittedChange committed) =>
        AuthorOf(committed) is { Login: not null } author ? $" by {author.Text}" : "";

    private static string WhoOf(CommittedChange committed) => committed.Change switch
    {
        CibChange.SetProperty set when ConditionChange.Of(set) is not null => "",
        CibChange.SetConfiguration or CibChange.SetMeta or CibChange.SetProperty or CibChange.RequestMove
            or CibChange.SetTicket or CibChange.Cleanup or CibChange.SetAttribute { IsPermanent: true } =>
            PlainText.Line(committed.Principal),
        CibChange.ConfirmOff confirm => PlainText.Line(confirm.Person),
        _ => "",
    };

    /// <summary>True if this incarnation of the daemon is a member of the epoch. A restarted daemon also replays epochs
    /// that belonged to its earlier incarnations.</summary>
    public static bool IsMemberOf(CibChange.StartEpoch start, string incarnation) =>
        start.Members.Any(member => member.Incarnation.Split('.')[0] == incarnation);

    /// <summary>Returns the reason given for a change, or an empty string.</summary>
    public static string ReasonOf(CibChange change) => PlainText.Line(change switch
    {
        CibChange.SetConfiguration set => set.Reason,
        CibChange.SetAttribute set => set.Reason,
        CibChange.SetMeta set => set.Reason,
        CibChange.SetProperty set => set.Reason,
        CibChange.SetTicket set => set.Reason,
        CibChange.RequestMove move => move.Reason,
        CibChange.Cleanup cleanup => cleanup.Reason,
        CibChange.RequestFencing request => request.Record.Reason,
        CibChange.ConfirmOff confirm => confirm.Reason,
        CibChange.TakeRole take => take.Reason,
        _ => "",
    });
}
