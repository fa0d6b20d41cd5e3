using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Systemd;

/// <summary>A unit, and what may start it beside the cluster.</summary>
/// <param name="Unit">The unit.</param>
/// <param name="Triggers">Sockets, timers and paths that start it.</param>
/// <param name="Starters">Units that want it.</param>
/// <param name="IsEmpty">It is "active" without running anything.</param>
internal sealed record UnitSurroundings(
    UnitState Unit, ValueList<UnitState> Triggers, ValueList<UnitState> Starters, bool IsEmpty);

/// <summary>What keeps a unit from being the cluster's alone, and what helps: pure.</summary>
internal static class UnitAdvice
{
    private const string PostgresInstance = "postgresql@";

    /// <summary>One sentence for each thing that a person should change.</summary>
    public static ValueList<string> Of(UnitSurroundings around)
    {
        var unit = around.Unit;
        var advice = new List<string>();
        if (around.IsEmpty)
        {
            var parts = unit.Parts.Order(StringComparer.Ordinal).ToList();
            advice.Add($"{unit.Name} runs nothing itself, and is active whatever becomes of its parts: "
                + (parts.Count > 0
                    ? $"name the one that the cluster is to watch: systemd:{string.Join(", systemd:", parts.Select(Short))}"
                    : "name the unit that runs the program"));
        }

        foreach (var trigger in around.Triggers.Where(one => one.Active == "active" || IsEnabled(one)))
        {
            advice.Add($"{trigger.Name} starts {unit.Name} {MomentOf(trigger.Name)}, whatever the cluster wants: "
                + $"systemctl disable --now {trigger.Name}");
        }

        // A link that a generator makes at each boot comes back; the unit it hangs on decides.
        var starters = around.Starters.Where(IsEnabled).ToList();
        if (unit.FileState == "enabled" || (unit.FileState == "enabled-runtime" && around.Starters.IsEmpty))
        {
            var runtime = unit.FileState == "enabled" ? "" : "--runtime ";
            advice.Add($"systemd starts {unit.Name} at boot, whatever the cluster wants: systemctl disable {runtime}{unit.Name}");
        }

        foreach (var starter in starters)
        {
            advice.Add($"{starter.Name} starts {unit.Name} at boot, whatever the cluster wants: "
                + $"systemctl disable {starter.Name}{OrPostgres(unit.Name)}");
        }

        return advice.ToValueList();
    }

    private static bool IsEnabled(UnitState unit) => unit.FileState is "enabled" or "enabled-runtime";

    private static string Short(string unit) =>
        unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static string MomentOf(string trigger) => Path.GetExtension(trigger) switch
    {
        ".socket" => "at the first connection",
        ".timer" => "at its time",
        _ => "when a file changes",
    };

    // Debian's own switch for one instance of several.
    private static string OrPostgres(string unit) =>
        unit.StartsWith(PostgresInstance, StringComparison.Ordinal)
        && Short(unit)[PostgresInstance.Length..].Split('-', 2) is [var version, var cluster]
            ? $", or write manual to /etc/postgresql/{version}/{cluster}/start.conf"
            : "";
}
