using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Lists what the administrator must prepare on the hosts for a recipe. <see cref="StorageRecipes"/> and
/// <see cref="RecipeFencing"/> have their own steps.</summary>
internal static class RecipeSteps
{
    private const string Manual = Recipe.Manual;

    /// <summary>Returns the steps, with the packages, units and files of the request's distribution.</summary>
    public static IEnumerable<string> Of(RecipeRequest request)
    {
        var (host, unit) = (request.Distribution, RecipeFile.UnitOf(request) ?? "UNIT");
        return request switch
        {
            { Recipe.Name: "service" } =>
            [
                $"On every node, install {unit}.",
                $"If {unit} stores uploads or other data, put them on replicated or shared storage, because the cluster copies no files; see {Manual}/applications.md.",
            ],
            { Recipe.Name: "haproxy" } =>
            [
                $"On every node, {host.Install(host.Packages.Haproxy)}.",
                "Use the same /etc/haproxy/haproxy.cfg on every node. Bind to all addresses ('bind :80'), because only one node has the virtual IP.",
            ],
            { Recipe.Name: "container" } =>
            [
                $"On every node, install Podman 4.4 or later, and describe the container in /etc/containers/systemd/{unit}.container, without an [Install] section. {Manual}/containers-and-vms.md has an example.",
                "On every node, run 'systemctl daemon-reload', and download the container's image with 'podman pull', so that a failover does not wait for the download.",
            ],
            { Recipe.Name: "vm" } =>
            [
                $"On every node, install libvirt and QEMU, and {host.Install(host.Packages.ResourceAgents, host.Packages.Xmllint)}. "
                    + "Then run 'systemctl disable libvirt-guests', so that only the cluster starts and stops the guest.",
                "Put the guest's disks on storage that all nodes share, and copy its XML file to every node. Run 'virsh autostart --disable GUEST' where the guest is defined.",
                $"Allow root on every node to connect to libvirt on the other nodes by their node names; see {Manual}/containers-and-vms.md.",
            ],
            { Recipe.Name: "postgresql", Postgres: { } layout } => Postgres(host, layout),
            { Mariadb: { } layout } => Mariadb(host, layout, request.Parameter("config") ?? layout.Config),
            { Redis: { } layout } => Redis(host, layout, request.Parameter("config") ?? layout.Config),
            _ => [],
        };
    }

    private static IEnumerable<string> Postgres(Distribution host, PostgresLayout layout)
    {
        yield return Install(host, [layout.Package], layout.Unit);
        yield return "Choose the node whose PostgreSQL data the cluster starts with (the first primary). "
            + (layout.InitCommands.Count == 0 ? "" : $"If it has no database yet, run '{string.Join("' and '", layout.InitCommands)}' there. ")
            + "On that node, create the role 'replicator' with the replication password (the one that you give to 'ha secret set'). "
            + $"Grant the role EXECUTE on the functions listed in {Manual}/postgresql.md.";

        // Files in the data directory reach the other nodes with the copy.
        yield return $"On {(layout.Configurations is null ? "that" : "every")} node, set listen_addresses = '*' in postgresql.conf, "
            + "and allow 'replicator' from all nodes in pg_hba.conf, for the databases 'all' and 'replication'.";
        yield return "On every node except the one that you chose as the first primary, move everything out of PostgreSQL's data directory (pgdata in the generated file). "
            + "The cluster fills that directory with a copy of the primary's data.";
    }

    private static IEnumerable<string> Mariadb(Distribution host, MariadbLayout layout, string config)
    {
        yield return Install(host, layout.Packages, $"{layout.SocketUnit} {layout.Unit}".TrimStart());
        if (!layout.CreatesData)
        {
            yield return $"If no node has a database yet, create one with 'systemctl start {layout.Unit}' and 'systemctl stop {layout.Unit}' on one node.";
        }

        yield return $"On every node, set 'bind-address = *' in {config}.";
    }

    private static IEnumerable<string> Redis(Distribution host, RedisLayout layout, string config)
    {
        yield return Install(host, [layout.Package], layout.Unit)
            + $" If a primary is already running and the cluster is to take it over, follow {Manual}/redis.md instead.";
        if (layout.ExampleConfig is { } example)
        {
            yield return $"On every node that lacks {config}, run 'cp -a {example} {config}'.";
        }

        yield return $"On every node, set 'bind * -::*' and 'requirepass PASSWORD' in {config}. PASSWORD must be the Redis password that you give to 'ha secret set'.";
    }

    private static string Install(Distribution host, string[] packages, string units) =>
        $"On every node that lacks the server, {host.Install(packages)}. On all nodes, stop it with 'systemctl stop {units}'.";
}
