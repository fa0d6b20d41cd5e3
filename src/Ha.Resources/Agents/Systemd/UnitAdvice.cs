using Ha.InformationBase.Model;
using Ha.Resources.Linux.Distributions;

namespace Ha.Resources.Agents.Systemd;

/// <summary>A unit together with the other units that could start it outside the cluster's control.</summary>
/// <param name="Triggers">The socket, timer and path units that activate it.</param>
/// <param name="Starters">The units that want or require it.</param>
/// <param name="IsEmpty">True if it stays active without running anything.</param>
internal sealed record UnitDependents(
    UnitState Unit, ValueList<UnitState> Triggers, ValueList<UnitState> Starters, bool IsEmpty);

/// <summary>Pure checks for systemd settings that keep the cluster from controlling a unit exclusively, with advice on
/// how to fix them.</summary>
internal static class UnitAdvice
{
    private const string PostgresInstance = "postgresql@";

    /// <summary>Returns one message for each setting that the administrator should change.</summary>
    public static ValueList<string> Check(UnitDependents around)
    {
        var unit = around.Unit;
        var advice = new List<string>();
        if (around.IsEmpty)
        {
            var parts = unit.Parts.Order(StringComparer.Ordinal).ToList();
            advice.Add($"{unit.Name} runs no process of its own, so it stays active even if the services that it starts fail. "
                + (parts.Count > 0
                    ? $"Use the unit that runs the service instead: systemd:{string.Join(", systemd:", parts.Select(Short))}"
                    : "Configure the resource with the systemd unit that runs the service instead"));
        }

        foreach (var trigger in around.Triggers.Where(one => one.Active == "active" || IsEnabled(one)))
        {
            advice.Add($"{trigger.Name} starts {unit.Name} {MomentOf(trigger.Name)}, outside the cluster's control. Run 'systemctl disable --now "
                + $"{trigger.Name}' on every node");
        }

        // A systemd generator recreates an "enabled-runtime" link at each boot, so disabling the unit would not last.
        // In that case, advise disabling the unit that pulls it in.
        var starters = around.Starters.Where(IsEnabled).ToList();
        if (unit.FileState == "enabled" || (unit.FileState == "enabled-runtime" && around.Starters.IsEmpty))
        {
            var runtime = unit.FileState == "enabled" ? "" : "--runtime ";
            advice.Add($"systemd starts {unit.Name} at boot, outside the cluster's control. Run 'systemctl disable --now {runtime}{unit.Name}' on "
                + $"every node. Omit --now on a node where the cluster already runs the service, because --now stops it");
        }

        // A generated unit, such as a Quadlet container, cannot be disabled. Its generator applies the [Install]
        // section.
        if (unit.FileState == "generated" && around.Starters.FirstOrDefault(IsBootTarget) is { } target)
        {
            advice.Add($"{target.Name} starts {unit.Name} at boot, so the service could run on several hosts. Remove the [Install] section from the file "
                + $"that generates the unit (see 'systemctl show -p SourcePath {unit.Name}'), then run 'systemctl daemon-reload'");
        }

        foreach (var starter in starters)
        {
            advice.Add($"{starter.Name} starts {unit.Name} at boot, outside the cluster's control. On every node, run 'systemctl disable "
                + $"{starter.Name}'{OrPostgres(unit.Name)}. That does not stop a running service, so also run 'systemctl stop {unit.Name}' where the "
                + $"cluster did not start it");
        }

        return advice.ToValueList();
    }

    private static bool IsEnabled(UnitState unit) => unit.FileState is "enabled" or "enabled-runtime";

    private static bool IsBootTarget(UnitState unit) => !IsEnabled(unit) && Path.GetExtension(unit.Name) == ".target"
        && (unit.Active == "active" || unit.Name is "default.target" or "multi-user.target" or "graphical.target");

    private static string Short(string unit) =>
        unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static string MomentOf(string trigger) => Path.GetExtension(trigger) switch
    {
        ".socket" => "when a client connects to the socket",
        ".timer" => "on a schedule",
        _ => "when a file changes",
    };

    // On Debian, a single PostgreSQL instance can also be disabled through its start.conf.
    private static string OrPostgres(string unit) =>
        unit.StartsWith(PostgresInstance, StringComparison.Ordinal)
        && Short(unit)[PostgresInstance.Length..].Split('-', 2) is [[>= '0' and <= '9', ..] version, var cluster]
            ? $", or write 'manual' to {DistributionTable.DebianPostgres.Configurations}/{version}/{cluster}/start.conf"
            : "";
}
