using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Config;

/// <summary>Tells the user of <c>ha config import cib</c> about the cluster state that a file cannot carry.</summary>
internal static class StateNotes
{
    private const string Tools = "/run/ha/tools/";

    public static IEnumerable<Diagnostic> Of(ImportedState state)
    {
        foreach (var (change, at) in state.Changes)
        {
            if (Describe(change) is var (what, command))
            {
                yield return Note("HA4130", at,
                    $"{what} is cluster state, so it is not in the file",
                    $"use 'ha takeover', which transfers it, or set it before the cluster manages the resources: {command}");
            }
        }

        foreach (var constraint in state.Configuration.Constraints.Where(ImportedState.IsState))
        {
            yield return Note("HA4131", constraint.Origin,
                $"the constraint '{constraint.Id}' was left by a move, a ban or DRBD's handler, and is permanent in the file",
                "remove it from the file when it is no longer needed");
        }
    }

    // Agents set their transient attributes again when they start.
    private static (string What, string Command)? Describe(CibChange change) => change switch
    {
        CibChange.SetProperty { Name: MaintenanceRules.Option } => ("maintenance mode", "ha pause"),
        CibChange.SetProperty set when !set.Name.StartsWith(OptionSets.Prefix, StringComparison.Ordinal) =>
            ($"the option {set.Name}", $"{Tools}crm_attribute -n {Quoted(set.Name)} -v {Quoted(set.Value)}"),
        CibChange.SetMeta set => ($"the maintenance mode of {set.ResourceId}", $"ha pause {Quoted(set.ResourceId)}"),
        CibChange.SetAttribute { Name: AttributeName.Standby } set when BooleanText.IsTrue(set.Value) =>
            ($"the standby of {set.Node}", $"ha node drain {Quoted(set.Node)}"),
        CibChange.SetAttribute { Name: AttributeName.Maintenance } set when BooleanText.IsTrue(set.Value) =>
            ($"the maintenance mode of {set.Node}", $"ha node maintenance {Quoted(set.Node)}"),
        CibChange.SetAttribute { IsPermanent: true } set => ($"the attribute {set.Name} of {set.Node}",
            $"{Tools}crm_attribute -N {Quoted(set.Node)} -n {Quoted(set.Name)} -v {Quoted(set.Value)}"),
        CibChange.SetTicket set when set.Attributes.Any(
            one => one.Name == "granted" && BooleanText.IsTrue(one.Value)) =>
            ($"the grant of the ticket {set.Id}", $"{Tools}crm_ticket --grant --force -t {Quoted(set.Id)}"),
        _ => null,
    };

    private static string Quoted(string? text) =>
        text is { Length: > 0 } && text.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.') ? text
            : $"'{text?.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private static Diagnostic Note(string code, Origin at, string message, string fix) =>
        new(Severity.Warning, code, new Position(at.File ?? "", at.Line, at.Column), message, fix);
}
