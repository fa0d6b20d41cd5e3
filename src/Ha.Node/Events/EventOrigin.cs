using Ha.Actors.Replication;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>Who is behind a change, and why.</summary>
internal static class EventOrigin
{
    /// <summary>The person; empty for what nodes do by themselves.</summary>
    public static string WhoOf(CommittedChange committed) => committed.Change switch
    {
        CibChange.SetConfiguration or CibChange.SetMeta or CibChange.SetProperty or CibChange.RequestMove
            or CibChange.SetTicket or CibChange.Cleanup or CibChange.SetAttribute { IsPermanent: true } =>
            PlainText.Line(committed.Principal),
        CibChange.ConfirmOff confirm => PlainText.Line(confirm.Person),
        _ => "",
    };

    /// <summary>A program is in an epoch. One that was started anew is another one, and reads again of epochs that it
    /// is not in.</summary>
    public static bool IsIn(CibChange.StartEpoch start, string incarnation) =>
        start.Members.Any(member => member.Incarnation.Split('.')[0] == incarnation);

    /// <summary>The reason that was given; empty for none.</summary>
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
