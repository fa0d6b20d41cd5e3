namespace Ha.Resources.Agents.Systemd;

/// <summary>Words the advice for a unit that the cluster cannot monitor.</summary>
internal static class UnitAdvice
{
    /// <summary>Returns the message for a unit that stays active without running anything.</summary>
    public static string OfEmpty(UnitState unit) =>
        $"{unit.Name} runs no process of its own, so it stays active even if the services that it starts fail. "
        + (unit.Parts.IsEmpty
            ? "Configure the resource with the systemd unit that runs the service instead"
            : $"Use the unit that runs the service instead: systemd:{string.Join(", systemd:", unit.Parts.Order(StringComparer.Ordinal).Select(Short))}");

    private static string Short(string unit) =>
        unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;
}
