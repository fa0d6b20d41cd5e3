using Ha.Databases.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Server;

namespace Ha.Postgres.Data;

/// <summary>Replaces the data of a stopped server with a backup, or with a copy of a standby or the primary.</summary>
internal sealed class CopySources(PostgresServer server, TimeSpan timeout)
{
    /// <summary>Runs the resource's <c>clone_command</c>. Returns false if it has failed.</summary>
    public async Task<bool> Restore(string command, string primary, string keptName, CancellationToken cancel)
    {
        if (await Identify(primary, cancel) is not { } identity)
        {
            return false;
        }

        server.Log("restoring a backup with clone_command (a resource parameter) to create this standby's data");
        return IsDone(await server.Programs.RestoreBackup(command, identity, keptName, timeout, cancel));
    }

    /// <summary>Copies the standby that the administrator has named, or else the primary. Returns an error message, or
    /// empty on success.</summary>
    public async Task<string> Take(
        string primary, IReadOnlyList<string> tablespaces, string keptName, CancellationToken cancel)
    {
        var cluster = server.Facts.Cluster;
        Task<string> From(string node, WalPosition? required)
        {
            server.Log($"copying the data of {node} to this node");
            return server.Programs.Clone(cluster.AddressOf(node), tablespaces, keptName, required, timeout, cancel);
        }

        await using var reserved = await ReplicationProbe.ReserveWal(
            server.Remote, cluster.AddressOf(primary), cluster.Self, cancel);

        // Unlike the primary, a standby can lack transactions that only this node has acknowledged.
        var isCopied = server.CopySource is { } standby && await Identify(primary, cancel) is { } identity
            && IsDone(await From(standby, identity.Position));
        return isCopied ? "" : await From(primary, required: null);
    }

    private async Task<ReplicationAnswer.Accepted?> Identify(string primary, CancellationToken cancel) =>
        await ReplicationProbe.Run(server.Remote, server.Facts.Cluster.AddressOf(primary), from: null, cancel)
            as ReplicationAnswer.Accepted;

    private bool IsDone(string error)
    {
        if (error.Length > 0)
        {
            server.Log(error);
        }

        return error.Length == 0;
    }
}
