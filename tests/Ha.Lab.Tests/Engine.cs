namespace Ha.Lab.Tests;

/// <summary>The cluster communication layer that a lab runs on. Every test names it, so that none depends on the
/// default of the lab's script.</summary>
public enum Engine
{
    Embedded,
    Corosync,
}
