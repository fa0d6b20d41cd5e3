using System.Globalization;
using System.Xml.Linq;
using Ha.InformationBase.Model;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates crm_ticket, which the booth ticket manager calls to grant and revoke this site's tickets and to
/// store ticket attributes. The functions have no side effects. Based on crm_ticket(8) and on booth's calls.</summary>
internal static class TicketTools
{
    private const int NotWithoutForce = 4;
    private const string Reason = "crm_ticket";

    /// <summary>The options of crm_ticket.</summary>
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("info", 'l', None), new("details", 'L', None), new("raw", 'w', None), new("query-xml", 'q', None),
        new("constraints", 'c', None), new("grant", 'g', None), new("revoke", 'r', None), new("standby", 's', None),
        new("activate", 'a', None), new("get-attr", 'G', Required), new("set-attr", 'S', Required),
        new("delete-attr", 'D', Required), new("cleanup", 'C', None), new("attr-value", 'v', Required),
        new("default", 'd', Required), new("force", 'f', None), new("ticket", 't', Required), new("quiet", 'Q', None),
        new("verbose", 'V', None),
    ];

    /// <summary>Runs crm_ticket and returns its output or the change to make.</summary>
    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        var id = options["ticket"];
        var known = context.Cib.Status.Tickets.FirstOrDefault(ticket => ticket.Id == id);
        if (options.All.Count(one => one.Name == "set-attr") != options.All.Count(one => one.Name == "attr-value"))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "Each --set-attr needs one --attr-value.");
        }

        if (ChangesOf(options, context.Now) is { Count: > 0 } changes)
        {
            return id is null
                ? new ToolOutcome.Fail(ExitCode.Usage, "--ticket is required.")
                : MustForce(options, known) is { } question
                ? new ToolOutcome.Fail(NotWithoutForce, question)
                : new ToolOutcome.Change(new CibChange.SetTicket(id, changes.ToValueList(), Reason));
        }

        if (options.Has("cleanup"))
        {
            return known is null ? Missing(id)
                : known.IsGranted && !options.Has("force")
                ? new ToolOutcome.Fail(NotWithoutForce, $"Ticket {id} is granted. Revoke it first, or add --force.")
                : new ToolOutcome.Change(new CibChange.SetTicket(
                    known.Id, known.AllAttributes().Select(pair => new NameValue(pair.Key, null)).ToValueList(),
                    Reason));
        }

        return known is null && id is not null ? Missing(id) : Query(options, context, known);
    }

    private static ToolOutcome Query(ToolOptions options, ToolContext context, Ticket? known)
    {
        if (options["get-attr"] is { } name)
        {
            return known is null ? new ToolOutcome.Fail(ExitCode.Usage, "--ticket is required.")
                : (known.AllAttributes().GetValueOrDefault(name) ?? options["default"]) is { } value
                ? new ToolOutcome.Print(value)
                : new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Ticket {known.Id} has no attribute {name}.");
        }

        var tickets = known is null ? context.Cib.Status.Tickets : [known];
        return options.LastOf("info", "details", "raw", "query-xml", "constraints") switch
        {
            "query-xml" => new ToolOutcome.Print("State XML:\n\n" + string.Join('\n', tickets.Select(ticket => new XElement(
                "ticket_state", new XAttribute("id", ticket.Id),
                ticket.AllAttributes().Select(pair => new XAttribute(pair.Key, pair.Value))).ToString()))),
            "raw" => new ToolOutcome.Print(string.Join('\n', tickets.Select(ticket => ticket.Id))),
            "constraints" => new ToolOutcome.Print(string.Join('\n', context.Cib.Configuration.Constraints
                .OfType<TicketConstraint>().Where(one => known is null || one.Ticket == known.Id)
                .Select(one => one.Id))),
            "info" or "details" => new ToolOutcome.Print(string.Join('\n', tickets.Select(ticket =>
                $"{ticket.Id}\t{(ticket.IsGranted ? "granted" : "revoked")}{(ticket.IsStandby ? " [standby]" : "")}"
                + (options.Has("details") ? $" ({string.Join(", ", ticket.AllAttributes().Select(pair => $"{pair.Key}={pair.Value}"))})" : "")))),
            _ => new ToolOutcome.Fail(ExitCode.Usage, "No supported operation was specified. Use an option such as --info, --grant or --revoke."),
        };
    }

    // Processes the options in command-line order, because booth grants a ticket and sets its owner and expiry in one
    // call.
    private static List<NameValue> ChangesOf(ToolOptions options, long now)
    {
        var changes = new List<NameValue>();
        var values = new Queue<string>(options.All.Where(one => one.Name == "attr-value").Select(one => one.Value));
        foreach (var (option, value) in options.All)
        {
            switch (option)
            {
                case "grant":
                    changes.Add(new NameValue("granted", "true"));
                    changes.Add(new NameValue("last-granted", now.ToString(CultureInfo.InvariantCulture)));
                    break;
                case "revoke":
                    changes.Add(new NameValue("granted", "false"));
                    break;
                case "standby" or "activate":
                    changes.Add(new NameValue("standby", option == "standby" ? "true" : "false"));
                    break;
                case "delete-attr":
                    changes.Add(new NameValue(value, null));
                    break;
                case "set-attr":
                    changes.Add(new NameValue(value, values.Dequeue()));
                    break;
            }
        }

        return changes;
    }

    private static string? MustForce(ToolOptions options, Ticket? known) =>
        options.Has("force") ? null
        : options.Has("grant") && known is not { IsGranted: true }
        ? $"This cluster cannot verify whether {options["ticket"]} is already granted to another site. Add --force to grant it anyway."
        : options.Has("revoke") && known is not { IsGranted: false }
        ? $"Revoking {options["ticket"]} applies the loss-policy of the resources that depend on it, which can stop them or fence their nodes. Add --force to revoke it anyway."
        : null;

    private static ToolOutcome.Fail Missing(string? id) =>
        new(ExitCode.NoSuchObject, id is null ? "--ticket is required." : $"No such device or address. Ticket {id} does not exist.");
}
