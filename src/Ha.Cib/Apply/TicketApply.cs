using System.Globalization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.InformationBase.Apply;

/// <summary>Applies changes of tickets, which the booth ticket manager grants to one site at a time.</summary>
internal static class TicketApply
{
    public static ApplyResult Set(Cib cib, CibChange.SetTicket set)
    {
        var tickets = cib.Status.Tickets;
        var known = tickets.FirstOrDefault(ticket => ticket.Id == set.Id);
        var attributes = known is null ? ValueMap<string>.Empty : known.AllAttributes();
        foreach (var (name, value, _) in set.Attributes)
        {
            attributes = value is null
                ? ValueMap<string>.Of(attributes.Where(pair => pair.Key != name)) : attributes.SetItem(name, value);
        }

        var others = tickets.Where(ticket => ticket.Id != set.Id);
        return CibChanges.Done(cib, cib.Status with
        {
            Tickets = (attributes.IsEmpty ? others : known is null ? others.Append(Of(set.Id, attributes))
                : tickets.Select(ticket => ticket.Id == set.Id ? Of(set.Id, attributes) : ticket)).ToValueList(),
        });
    }

    private static Ticket Of(string id, ValueMap<string> attributes) => new()
    {
        Id = id,
        IsGranted = BooleanText.Parse(attributes.GetValueOrDefault("granted") ?? "") ?? false,
        IsStandby = BooleanText.Parse(attributes.GetValueOrDefault("standby") ?? "") ?? false,
        LastGranted = long.TryParse(
            attributes.GetValueOrDefault("last-granted"), NumberStyles.None, CultureInfo.InvariantCulture, out var at)
                ? at : null,
        Attributes = attributes,
    };
}
