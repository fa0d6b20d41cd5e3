using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Procedures;

/// <summary>Finds the systemd units through which a package's script could start a database that the cluster manages.
/// On a drained node, that server could become a second primary.</summary>
internal static class DatabaseUnits
{
    /// <summary>Returns the units of the distributions' packages. They need not exist.</summary>
    public static IEnumerable<string> Of(Configuration configuration) =>
        ServiceSet.AllOf(configuration).SelectMany(set => set.Members).SelectMany(Of).Distinct()
            .Select(name => $"{name}.service");

    private static string[] Of(Primitive primitive) => primitive.Agent switch
    {
        { Class: "ha", Type: "postgresql" } =>
            primitive.Parameters.EffectiveValue("pgdata")?.TrimEnd('/').Split('/') switch
        {
            [.., "postgresql", var version, var cluster] => ["postgresql", $"postgresql@{version}-{cluster}"],
            [.., "pgsql", var version, _] => [$"postgresql-{version}"],
            _ => ["postgresql", "postgresql@"],
        },
        { Class: "ha", Type: "mariadb" } => [.. DistributionTable.Mariadb.Select(layout => layout.Unit)],
        { Class: "ha", Type: "redis" } => [.. DistributionTable.Redis.Select(layout => layout.Unit)],
        _ => [],
    };
}
