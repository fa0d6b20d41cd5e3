using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Mariadb.Data;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Mariadb.Server;

/// <summary>A MariaDB server that an OCF agent has started, and that runs on under this agent. A primary needs only
/// settings that can be changed while it runs. A replica also needs <c>log_slave_updates</c>, and so a
/// restart.</summary>
/// <remarks>The file <c>ha-inherited</c> has the ID of that server's run. It is a stored format.</remarks>
internal sealed class InheritedServer(MariadbServer server)
{
    public const string FileName = "ha-inherited";

    private static readonly string[] s_supervisors = ["mysqld_safe", "mariadbd-safe"];

    private volatile Run _known = new(0, false);

    private sealed record Run(int Process, bool IsInherited);

    /// <summary>True if the running server is such a one.</summary>
    public bool IsRunning
    {
        get
        {
            if (_known.Process != server.Process.Id)
            {
                _known = new(server.Process.Id, server.Account.Impersonate(
                    () => File.Exists(FilePath) && File.ReadAllText(FilePath).TrimEnd() == server.RunId));
            }

            return _known.IsInherited && server.Process.IsAlive();
        }
    }

    private string FilePath => Path.Combine(server.Settings.Data, FileName);

    /// <summary>Accepts the running server if the previous agent has handed it over. MySQL would need GTIDs and
    /// plugins, which only a restart enables.</summary>
    public async Task<bool> TryAccept(MariadbStatus status, CancellationToken cancel)
    {
        if (!server.IsHandedOver || status is not { IsOurs: false, Sets: null } || server.Facts.Record is not null
            || await server.QueryColumn("select 1 from dual where @@global.log_bin", cancel) is not [_])
        {
            return false;
        }

        server.Account.Impersonate(() => DurableFile.Write(FilePath, server.RunId + "\n"));
        _known = new(server.Process.Id, true);
        return true;
    }

    /// <summary>Kills mysqld_safe, which would start a killed server again, and let it accept writes. The server is not
    /// affected.</summary>
    public void EndSupervisor()
    {
        var supervisors = new Stack<int>();
        var child = server.Process.IsAlive() ? ProcessStat.Find(server.Process.Id) : null;
        while (child is not null && ProcessStat.Find(child.Parent) is { } parent && s_supervisors.Contains(parent.Name))
        {
            supervisors.Push(parent.Id);
            child = parent;
        }

        // The script comes before its subshell, whose end it would take for that of the server.
        foreach (var id in supervisors)
        {
            _ = Libc.kill(id, NativeProcess.Kill);
        }
    }

    /// <summary>Begins the first era on the primary, and returns the record for it.</summary>
    public SyncRecord Adopt(SyncRecord record)
    {
        var identity = record.SystemId != 0 ? record.SystemId : server.DataDirectory.OwnIdentity;
        server.DataDirectory.Write(new MariadbMarker(identity, Era: 1, MariadbMarker.Clean, ""));
        return record with { SystemId = identity, Reached = record.Reached with { Timeline = 1 } };
    }

    /// <summary>Marks a replica that is about to restart. It is past the position of the adoption by now, so only its
    /// connection shows that its data is the primary's.</summary>
    public async Task BeforeStop()
    {
        if (!IsRunning || server.DataDirectory.Marker is not null || server.Facts.Record is not { } record
            || server.Identify().Identity != record.SystemId
            || await server.QueryStatus(CancellationToken.None) is not { Source: { } source })
        {
            return;
        }

        server.DataDirectory.Write(new MariadbMarker(record.SystemId, Era: source.IsConnected ? 1 : 0, "", ""));

        // The next run's relay log has another name.
        await server.Control(sql => $"stop {sql.Replica}; reset {sql.Replica} all", CancellationToken.None);
    }
}
