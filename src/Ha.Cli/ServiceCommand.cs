using System.CommandLine;

namespace Ha.Cli;

/// <summary>A long-running command that handles SIGTERM and SIGINT itself. No forced-exit timeout applies, because a
/// clean shutdown takes as long as its resources need to stop.</summary>
internal sealed class ServiceCommand(string name, string description) : Command(name, description);
