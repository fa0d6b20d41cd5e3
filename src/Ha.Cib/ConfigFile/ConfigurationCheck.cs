using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>An additional validation that runs when a cluster configuration file is read. Agents use it to check their
/// own resources.</summary>
/// <param name="configuration">The configuration, as far as it could be read.</param>
/// <param name="diagnostics">Receives the errors and warnings.</param>
public delegate void ConfigurationCheck(Configuration configuration, DiagnosticList diagnostics);
