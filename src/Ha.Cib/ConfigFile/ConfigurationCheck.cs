using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds what is wrong with a configuration: how somebody who knows an agent has a say when a cluster file is
/// read.</summary>
/// <param name="configuration">The configuration, as far as it could be read.</param>
/// <param name="diagnostics">Where it says so.</param>
public delegate void ConfigurationCheck(Configuration configuration, DiagnosticList diagnostics);
