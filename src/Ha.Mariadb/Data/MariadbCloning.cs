using Ha.Databases;
using Ha.Databases.Data;
using Ha.Mariadb.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Data;

/// <summary>Replaces the local data with a copy of the primary.</summary>
internal sealed class MariadbCloning(MariadbServer server)
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Stops the server, takes the copy, and moves the old data aside.</summary>
    /// <param name="keptName">The name for the old data; see <see cref="KeptData"/>.</param>
    public async Task<RepairResult> Run(string keptName, CancellationToken cancel)
    {
        var (programs, record) = (server.Programs, server.Facts.Record!);
        var (layout, refusal) = await server.External.Reload(cancel);
        refusal = refusal.Length > 0 ? refusal
            : programs.Dialect.CheckCopySupport(server.Settings, await programs.ConfiguredOptions(cancel));
        if (layout is null || refusal.Length > 0)
        {
            return RepairResult.NotStarted(refusal);
        }

        // A clean shutdown would confirm commits that are waiting for a replica.
        if (await server.Terminate(server.LastStatus is { IsWaiting: false }, s_stopTimeout) == StopOutcome.Stuck)
        {
            return new RepairResult("a process of the database server is still running after SIGKILL");
        }

        try
        {
            MariadbMarker? marker = null;
            if (!server.DataDirectory.HasCopy)
            {
                server.Log($"copying the data of {record.Primary} to this node");
                server.Account.CreateDirectory(server.Settings.Data, (UnixFileMode)0b111_000_000);
                var (position, result) = await programs.Dialect.CopyFor(server)
                    .Fetch(record, server.DataDirectory.BeginCopy(), cancel);
                if (result.Error.Length > 0)
                {
                    server.DataDirectory.DiscardCopy();
                    return result;
                }

                // The copy belongs to this era (promotion number) only if no other promotion happened while it was
                // being taken.
                var era = server.Facts.Record?.PromotionId == record.PromotionId ? record.Reached.Timeline : 0;
                marker = new MariadbMarker(record.SystemId, era, MariadbMarker.Copy, position);
            }

            await server.Account.ImpersonateAsync(() => server.DataDirectory.PutInPlace(marker, keptName, layout));
            return RepairResult.Done;
        }
        catch (Exception e) when (MariadbCopy.IsExpected(e))
        {
            server.DataDirectory.DiscardCopy();
            return new RepairResult(SafeText.Of($"cannot copy the data of {record.Primary}: {e.Message}"));
        }
    }

    /// <summary>Makes an empty binlog continue at the position of the data. The binlog is empty after a copy, and after
    /// <c>log_bin</c> was changed while the server was stopped. Its numbers would otherwise begin at 1 again.</summary>
    /// <returns>The status afterward, or null if the server does not respond.</returns>
    public async Task<MariadbStatus?> RestoreBinlogPosition(MariadbStatus status, CancellationToken cancel)
    {
        if (server.DataDirectory.Marker is not { } marker || !(marker.Run == MariadbMarker.Copy
            || (marker is { Run: MariadbMarker.Clean, Gtid.Length: > 0 } && status is { Logged: "", Sets: null, IsOurs: true })))
        {
            return status;
        }

        if ((await server.Control(sql => sql.InitCopySql(marker.Gtid), cancel)).Length > 0)
        {
            return null;
        }

        server.DataDirectory.Write(marker with { Run = MariadbMarker.Clean });
        return await server.QueryStatus(cancel);
    }
}
