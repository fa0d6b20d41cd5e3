using Ha.InformationBase.Model;

namespace Ha.Simulation;

/// <summary>What identifies a simulated machine.</summary>
/// <param name="Uuid">Its system UUID; empty if it has none.</param>
/// <param name="Cards">Its MAC addresses.</param>
public sealed record SimulatedHardware(string Uuid, ValueList<string> Cards);
