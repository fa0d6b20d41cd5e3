using System.CommandLine;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Cli.Commands.Simulation;

/// <summary>The <c>ha simulate</c> options that inject events, such as a node failure, before the scheduler runs. They
/// have the same names as in <c>crm_simulate</c>.</summary>
internal sealed class SimulateOptions
{
    private readonly Option<string[]> _nodeUp = Many("--node-up", "-u", "Simulate that this node has joined");
    private readonly Option<string[]> _nodeDown = Many("--node-down", "-d", "Simulate that this node has shut down cleanly");
    private readonly Option<string[]> _nodeFail = Many("--node-fail", "-f", "Simulate that this node has failed");
    private readonly Option<string[]> _inject =
        Many("--op-inject", "-i", "Inject an operation result, written as RESOURCE_ACTION_INTERVALMS@NODE=EXITCODE");

    private readonly Option<string[]> _fail =
        Many("--op-fail", "-F", "Make a planned operation fail, written as RESOURCE_ACTION_INTERVALMS@NODE=EXITCODE");

    private readonly Option<string?> _quorum = new("--quorum") { Description = "Simulate that the cluster has quorum (true) or lacks it (false)", HelpName = "true|false" };
    private readonly Option<string[]> _grant = Many("--ticket-grant", "-g", "Grant this ticket");
    private readonly Option<string[]> _revoke = Many("--ticket-revoke", "-r", "Revoke this ticket");
    private readonly Option<string[]> _standby = Many("--ticket-standby", "-b", "Put this ticket in standby");
    private readonly Option<string[]> _activate = Many("--ticket-activate", "-e", "Take this ticket out of standby");

    public void AddTo(Command command)
    {
        foreach (var option in (Option[])[_nodeUp, _nodeDown, _nodeFail, _inject, _fail, _quorum, _grant, _revoke,
            _standby, _activate])
        {
            command.Add(option);
        }
    }

    /// <summary>Returns the request with the injected events added, in this order: quorum and tickets, nodes, operation
    /// results.</summary>
    /// <returns>Null if an option is invalid; <paramref name="error"/> then holds the message.</returns>
    public SimulationRequest? Read(ParseResult parsed, SimulationRequest request, out string error)
    {
        error = "";
        var events = new List<SimulationEvent>();
        if (parsed.GetValue(_quorum) is { } quorum)
        {
            if (BooleanText.Parse(quorum) is not { } hasQuorum)
            {
                error = $"--quorum must be true or false, not '{quorum}'.";
                return null;
            }

            events.Add(new SimulationEvent.Quorum(hasQuorum));
        }

        Add(parsed, _grant, name => new SimulationEvent.TicketChange(name, "grant"));
        Add(parsed, _revoke, name => new SimulationEvent.TicketChange(name, "revoke"));
        Add(parsed, _standby, name => new SimulationEvent.TicketChange(name, "standby"));
        Add(parsed, _activate, name => new SimulationEvent.TicketChange(name, "activate"));
        Add(parsed, _nodeUp, name => new SimulationEvent.NodeUp(name));
        Add(parsed, _nodeDown, name => new SimulationEvent.NodeDown(name));
        Add(parsed, _nodeFail, name => new SimulationEvent.NodeFailed(name));
        var failures = new List<SimulationEvent.OperationResult>();
        foreach (var (option, into) in new[] { (_inject, (System.Collections.IList)events), (_fail, failures) })
        {
            foreach (var text in parsed.GetValue(option) ?? [])
            {
                if (SimulationEvent.ParseOperation(text) is not { } operation)
                {
                    error = $"'{text}' is not a valid operation result. Use the form RESOURCE_ACTION_INTERVALMS@NODE=EXITCODE, as in web_monitor_10000@n1=7.";
                    return null;
                }

                into.Add(operation);
            }
        }

        return request with { Events = events.ToValueList(), Failures = failures.ToValueList() };

        void Add(ParseResult from, Option<string[]> option, Func<string, SimulationEvent> make) =>
            events.AddRange((from.GetValue(option) ?? []).Select(make));
    }

    private static Option<string[]> Many(string name, string alias, string text) => new(name, alias)
    {
        Description = text,
        AllowMultipleArgumentsPerToken = false,
    };
}
