using System.CommandLine;

namespace Ha.Cli;

/// <summary>Runs until it is told to end, and takes the signals itself: how long it needs for an orderly end depends on
/// what it runs, and nobody cuts it short.</summary>
internal sealed class ServiceCommand(string name, string description) : Command(name, description);
