using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.InformationBase.Model;

/// <summary>Validates a primitive's parameters and operations against its agent's metadata. It does no I/O; the caller
/// supplies the metadata.</summary>
public static class AgentMetadataChecks
{
    /// <summary>Returns the errors and warnings for one primitive.</summary>
    /// <param name="primitive">The resource or fence device.</param>
    /// <param name="metadata">The agent's metadata; null if the agent is not installed on this host.</param>
    /// <param name="elsewhere">The nodes that are known to have the agent.</param>
    /// <param name="install">How to install the agent on this host; null if that is unknown.</param>
    public static IReadOnlyList<Diagnostic> Check(
        Primitive primitive, AgentMetadata? metadata, ValueList<string> elsewhere = default, string? install = null)
    {
        var diagnostics = new DiagnosticList();
        if (metadata is null)
        {
            var where = elsewhere.IsEmpty ? "" : $" (it is installed on {string.Join(", ", elsewhere)})";
            diagnostics.Warning(
                "HA2120", PlaceOf(primitive.Origin),
                $"'{primitive.Id}': its agent {primitive.Agent} is not installed on this host{where}",
                $"{install ?? "install the agent"} on every node that may run the resource; ignore this warning if this host will never run it");
            return diagnostics.Items;
        }

        // AgentParameterValidator has checked the parameters of a built-in agent.
        if (metadata.Agent.Class != "ha")
        {
            CheckParameters(primitive, metadata, diagnostics);
        }

        foreach (var operation in primitive.Operations)
        {
            CheckOperation(primitive, metadata, operation, diagnostics);
        }

        return diagnostics.Items;
    }

    /// <summary>True for a parameter that any resource may have, although no agent lists it.</summary>
    internal static bool IsGeneric(string name) => name.StartsWith("pcmk_", StringComparison.Ordinal)
        || name.StartsWith("CRM_meta", StringComparison.Ordinal) || name.StartsWith("trace_", StringComparison.Ordinal);

    private static void CheckParameters(Primitive primitive, AgentMetadata metadata, DiagnosticList diagnostics)
    {
        var set = primitive.Parameters.SelectMany(block => block.Values).ToList();
        foreach (var pair in set)
        {
            CheckParameter(primitive, metadata, pair, diagnostics);
        }

        foreach (var missing in metadata.Parameters.Where(parameter => parameter.IsRequired && parameter.Default is null
            && !parameter.IsDeprecated && parameter.ReplacedBy is null && !IsSet(parameter, metadata, set)
                && !(primitive.IsFencingDevice && IsGivenToFenceAgents(parameter.Name))))
        {
            diagnostics.Error(
                "HA2121", PlaceOf(primitive.Origin),
                    $"'{primitive.Id}' lacks the parameter {missing.Name}, which {primitive.Agent} requires",
                $"write params {{ {HoconWriter.Key(missing.Name)} = ... }}");
        }
    }

    private static void CheckParameter(
        Primitive primitive, AgentMetadata metadata, NameValue pair, DiagnosticList diagnostics)
    {
        var at = PlaceOf(pair.Origin);
        var parameter = metadata.Parameters.FirstOrDefault(known => known.Name == pair.Name);
        if (parameter is null)
        {
            if (!IsGeneric(pair.Name) && !(primitive.IsFencingDevice && pair.Name is "provides" or "stonith-timeout"))
            {
                var text = $"'{primitive.Id}': {primitive.Agent} has no parameter {pair.Name}";
                var fix = Suggestion.For(pair.Name, metadata.Parameters.Select(known => known.Name));
                ReportUnlisted(metadata, "HA2122", at, (text, fix), pair.Name.Length, diagnostics);
            }

            return;
        }

        if (parameter.IsDeprecated || parameter.ReplacedBy is not null)
        {
            diagnostics.Warning(
                "HA2123", at, $"'{primitive.Id}': the parameter {pair.Name} of {primitive.Agent} is deprecated",
                parameter.ReplacedBy is null ? "" : $"use {parameter.ReplacedBy}", length: pair.Name.Length);
        }

        var isReference = pair.Value is null || SecretChecks.IsReference(pair.Value);
        if (isReference || ErrorOf(parameter, pair.Value!) is not { Length: > 0 } error)
        {
            return;
        }

        var given = $"'{primitive.Id}': {pair.Name} is '{(parameter.IsPrivate ? "*****" : pair.Value)}'";
        if (parameter.Type == "boolean")
        {
            // Only a warning, because some agents accept a third value for a boolean, such as force_unmount = safe.
            diagnostics.Warning("HA2124", at, $"{given}, but the agent's metadata declares a boolean; {error}, unless the agent's documentation allows this value", length: pair.Name.Length);
        }
        else
        {
            diagnostics.Error(
                "HA2124", at, $"{given}; {error}", Suggestion.For(pair.Value!, parameter.Words), length: pair.Name.Length);
        }
    }

    private static void CheckOperation(
        Primitive primitive, AgentMetadata metadata, OperationDefinition operation, DiagnosticList diagnostics)
    {
        var actions = metadata.Actions.Where(action => action.Name == operation.Name).ToList();
        if (actions.Count == 0)
        {
            // Starting a fence device only begins its monitoring, so fence agents have no start or stop action.
            if (!metadata.Actions.IsEmpty && !(primitive.IsFencingDevice && operation.Name is "start" or "stop"))
            {
                var message = $"'{primitive.Id}': {primitive.Agent} has no action {operation.Name}";
                var fix = Suggestion.For(operation.Name, metadata.Actions.Select(action => action.Name));
                ReportUnlisted(metadata, "HA2125", PlaceOf(operation.Origin), (message, fix), 1, diagnostics);
            }

            return;
        }

        var advised = actions.Max(action => action.Timeout ?? TimeSpan.Zero);
        if (operation.Attributes.GetValueOrDefault("timeout") is { } text
            && HoconUnits.TryDuration(text, "s", out var timeout).Length == 0 && timeout < advised)
        {
            diagnostics.Warning(
                "HA2126", PlaceOf(operation.Origin),
                $"'{primitive.Id}': the {operation.Name} timeout of {text} is shorter than the {HoconUnits.Show(advised)} that the agent recommends",
                "raise the timeout to at least the recommended value");
        }
    }

    // Only the metadata of built-in agents is known to be complete. Other agents accept more than they list, and
    // ignore what an older release of theirs had.
    private static void ReportUnlisted(
        AgentMetadata metadata, string code, Position at, (string Text, string Fix) message, int length,
        DiagnosticList diagnostics)
    {
        if (metadata.Agent.Class == "ha")
        {
            diagnostics.Error(code, at, message.Text, message.Fix, length: length);
        }
        else
        {
            diagnostics.Warning(code, at, message.Text, message.Fix, length: length);
        }
    }

    private static string ErrorOf(AgentParameter parameter, string value) => parameter.Type switch
    {
        "boolean" when !IsBoolean(value) => "write true or false",
        // Some agents declare durations as integers, such as dampen = 5s.
        "integer" when !long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            && !IsDuration(value) =>
            "write a whole number",
        "second" when !IsDuration(value) => "write a number of seconds",
        "time" when !IsDuration(value) => "write a duration",
        "select" when !parameter.Words.IsEmpty && !parameter.Words.Contains(value, StringComparer.Ordinal) =>
            $"write one of: {string.Join(", ", parameter.Words)}",
        _ => "",
    };

    // Agents accept more spellings of booleans than HOCON does.
    // The agent reads the text itself, and may know only the plain spellings.
    private static bool IsDuration(string value) =>
        HoconUnits.Duration(value, "s") is not null && HoconUnits.PlainDuration(value) == value;

    private static bool IsBoolean(string value) =>
        BooleanText.Parse(value) is not null;

    private static bool IsSet(AgentParameter parameter, AgentMetadata metadata, List<NameValue> set) =>
        set.Exists(pair => pair.Name == parameter.Name)
        || metadata.Parameters.Any(
            old => old.ReplacedBy == parameter.Name && set.Exists(pair => pair.Name == old.Name));

    // The cluster passes these parameters to a fence agent on each call, so they need not be configured.
    private static bool IsGivenToFenceAgents(string name) => name is "action" or "port" or "plug" or "nodename";

    private static Position PlaceOf(Origin origin) => new(origin.File ?? "", origin.Line, origin.Column);
}
