using System.Text.RegularExpressions;
using Akka.Configuration;
using Ha.Hocon;

namespace Ha.Daemon.Settings;

/// <summary>Validates the <c>akka</c> section of node.conf. Akka would report a mistake late or never, so each key must
/// exist in Akka's reference configuration and each value must have the same type as its default.</summary>
internal static partial class AkkaSection
{
    // The settings that cannot be overridden, each with the hint shown in the error.
    private static readonly (string Name, string Instead)[] s_fixed =
    [
        ("loggers", "remove this setting from node.conf; the ha daemon always logs to the journal"),
        ("stdout-logger-class", "remove this setting from node.conf; the ha daemon always logs to the journal"),
        ("loglevel", "to log more, write 'log-level = debug' outside the akka section"),
        ("stdout-loglevel", "to log more, write 'log-level = debug' outside the akka section"),
        ("scheduler", "remove this setting from node.conf; the ha daemon works only with the built-in value"),
        ("actor.provider", "remove this setting from node.conf; the ha daemon works only with the built-in value"),
        ("actor.guardian-supervisor-strategy", "remove this setting from node.conf; with another value, the ha daemon could keep running in a faulty state after an internal error"),
        ("actor.default-mailbox.mailbox-type", "remove this setting from node.conf; the ha daemon works only with the built-in value"),
        ("coordinated-shutdown.exit-clr", "remove this setting from node.conf; the ha daemon needs the built-in value to shut down correctly"),
        ("coordinated-shutdown.run-by-clr-shutdown-hook", "remove this setting from node.conf; the ha daemon needs the built-in value to shut down correctly"),
        ("coordinated-shutdown.run-by-actor-system-terminate", "remove this setting from node.conf; the ha daemon needs the built-in value to shut down correctly"),
        ("coordinated-shutdown.terminate-actor-system", "remove this setting from node.conf; the ha daemon needs the built-in value to shut down correctly"),
    ];

    private static readonly string[] s_switches = ["on", "off", "true", "false", "yes", "no"];

    /// <summary>Validates the section.</summary>
    /// <returns>The section as HOCON text, or an empty string if it has no settings.</returns>
    public static string Read(HoconObject section, DiagnosticList diagnostics)
    {
        if (section.Fields.Count == 0)
        {
            return "";
        }

        Check(section, "", ConfigurationFactory.Default().GetConfig("akka"), diagnostics);
        return HoconWriter.Document(HoconWriter.Object([("akka", section)]));
    }

    private static void Check(HoconObject section, string above, Config known, DiagnosticList diagnostics)
    {
        foreach (var field in section.Fields)
        {
            var name = above + field.Name;
            var model = ReferenceKeyOf(name);
            if (s_fixed.FirstOrDefault(one => one.Name == name) is { Instead: { } instead })
            {
                diagnostics.Error("HA3006", field.At, $"'akka.{name}' cannot be changed", instead);
            }
            else if (field.Name.Contains('.', StringComparison.Ordinal) || !known.HasPath(model))
            {
                diagnostics.Error(
                    "HA3007", field.At, $"Akka.NET, a library that the ha daemon uses, has no setting 'akka.{name}'",
                    "see the list of settings at https://getakka.net/articles/configuration/akka.html");
            }
            else if (field.Value is HoconObject inner && known.GetValue(model).IsObject())
            {
                Check(inner, name + ".", known, diagnostics);
            }
            else if (ValueError(field.Value, known.GetValue(model), name) is { } wrong)
            {
                diagnostics.Error("HA3008", field.Value.At, $"'akka.{name}' is {wrong}");
            }
        }
    }

    // Returns the key in Akka's reference configuration against which a setting is validated. Any shutdown phase may
    // have a timeout, which is validated like default-phase-timeout.
    private static string ReferenceKeyOf(string name) =>
        name.StartsWith("coordinated-shutdown.phases.", StringComparison.Ordinal)
        && name.EndsWith(".timeout", StringComparison.Ordinal) ? "coordinated-shutdown.default-phase-timeout" : name;

    private static string? ValueError(HoconValue value, Akka.Configuration.Hocon.HoconValue before, string name)
    {
        if (before.IsObject() || before.IsArray() || value is not HoconScalar { IsNull: false } scalar)
        {
            return before.IsArray() && value is HoconArray ? null
                : $"{value.Kind}; write {(before.IsObject() ? "keys and values in braces" : before.IsArray() ? "a list" : $"a value such as {before.GetString()}")}";
        }

        var (text, usual) = (scalar.Text, before.GetString() ?? "");
        var isSwitch = s_switches.Contains(text, StringComparer.Ordinal);
        var isRight = s_switches.Contains(usual, StringComparer.Ordinal) ? isSwitch
            : Number().IsMatch(usual) ? Number().IsMatch(text) || (isSwitch && name == "log-dead-letters")
            : !IsDuration(usual) || IsDuration(text);
        return isRight ? null : $"'{text}', which is not valid; write {(Number().IsMatch(usual) ? "a number" : IsDuration(usual) ? "a duration" : "a value")} such as {usual}";
    }

    private static bool IsDuration(string text) => text == "infinite" || Duration().IsMatch(text);

    [GeneratedRegex(@"^-?[0-9]+(\.[0-9]+)?$")]
    private static partial Regex Number();

    [GeneratedRegex(@"^[0-9]+(\.[0-9]+)? ?(ns|us|ms|s|m|h|d|[a-z]*seconds?|minutes?|hours?|days?)$")]
    private static partial Regex Duration();
}
