using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Postgres.Replication;
using Ha.Postgres.Server;

namespace Ha.Postgres.Data;

/// <summary>Compares the latest checkpoint record of a former primary with the WAL of the server that it is about to
/// stream from.</summary>
/// <remarks>An older copy of the primary that was started by hand has continued the same timeline with other records.
/// PostgreSQL compares only positions, so it would skip the cluster's records at those positions. Such WAL always has a
/// checkpoint of its own, from crash recovery or from the shutdown. Streaming overwrites the record, so it is saved in
/// the file <c>ha-checkpoint</c> until it has been compared. That file is a stored format.</remarks>
internal sealed class LastCheckpoint(PostgresServer server)
{
    public const string FileName = "ha-checkpoint";

    // Less than a checkpoint record, and enough for its checksum even if a page header comes in between.
    private const int ComparedBytes = 80;

    // A checkpoint record with a page header in between is not longer than this.
    private const int MaxRecordBytes = 160;

    private const uint PageBytes = 8192;
    private const string Shutdown = "shutdown";
    private const string Differs = "differs";

    private string? _saved;
    private ControlFile? _trusted;

    /// <summary>True if the server must not stream yet.</summary>
    public bool IsPending => Saved.Length > 0;

    /// <summary>Set if the comparison has failed. That lasts until the data is replaced or adopted.</summary>
    public Divergence? Divergence => Saved != Differs ? null
        : new Divergence($"the data directory on {server.Facts.Cluster.Self} is an older copy (such as a snapshot) of a former primary's data, so its WAL may differ from the WAL on the other nodes")
        {
            HasOwnWrites = true,
        };

    private string Saved => _saved ??= server.DataDirectory.ReadText(FileName).TrimEnd();

    private string FilePath => Path.Combine(server.DataDirectory.Path, FileName);

    /// <summary>Exempts the shutdown that the agent has just made of the cluster's primary, so that a switchover does
    /// not wait for the comparison.</summary>
    public void TrustShutdown() =>
        _trusted = server.DataDirectory.Control().Control is { State: DataState.PrimaryAtRest } last ? last : null;

    /// <summary>Saves the checkpoint record of a former primary. Call it before the server is started.</summary>
    public void Save()
    {
        _saved = null;
        if (server.DataDirectory.Control().Control is not { } control || control == _trusted
            || server.Facts.Record is null || server.IsChosen || !server.LastRole.WasPrimary)
        {
            Clear();
        }
        else if ((control.State != DataState.Standby || !IsPending) && Divergence is null
            && Read(new WalPosition(control.Timeline, control.Checkpoint)) is { Length: > 0 } bytes)
        {
            var kind = control.State == DataState.PrimaryAtRest ? Shutdown : "online";
            Write($"{new WalPosition(control.Timeline, control.Checkpoint)} {kind} {Convert.ToHexString(bytes)}");
        }
    }

    /// <summary>Reads the file again, because the administrator may have replaced the stopped server's data.</summary>
    public void InvalidateCache() => _saved = null;

    /// <summary>Checks the last primary against a standby that is ahead of it. That is normal only if the standby has
    /// received the first pages of a record that is also on this server's disk.</summary>
    /// <remarks>The standby's WAL cannot be compared, because it may have overwritten it with this one's.</remarks>
    public void CompareWithStandby(WalPosition ahead)
    {
        if (!IsPending || Divergence is not null)
        {
            return;
        }

        // A page header has the page's position at offset 8.
        var page = ahead with { Lsn = ahead.Lsn - PageBytes };
        if (ahead.Lsn % PageBytes == 0 && Read(page) is { Length: >= 16 } header
            && BitConverter.ToUInt64(header, 8) == page.Lsn)
        {
            Clear();
        }
        else
        {
            Write(Differs);
        }
    }

    /// <summary>Makes the comparison if one is pending. It also ends if the other server does not have that WAL any
    /// more, because PostgreSQL or <see cref="ReplayErrors"/> then detects a difference.</summary>
    public async Task Compare(string node, CancellationToken cancel)
    {
        if (!IsPending || Divergence is not null)
        {
            return;
        }

        if (Saved.Split(' ') is not [var at, var kind, var own] || !WalPosition.TryParse(at, out var position))
        {
            Clear();
            return;
        }

        var other = await ReplicationProbe.ReadWal(
            server.Remote, server.Facts.Cluster.AddressOf(node), position, MaxRecordBytes + 1, cancel);
        if (other is null)
        {
            return;
        }

        // The cluster never continues a timeline after its primary's shutdown.
        var start = Convert.ToHexString(other, 0, Math.Min(other.Length, own.Length / 2));
        if (own.StartsWith(start, StringComparison.Ordinal) && (kind != Shutdown || other.Length <= MaxRecordBytes))
        {
            Clear();
        }
        else
        {
            Write(Differs);
        }
    }

    /// <summary>Ends the comparison, as after a promotion, a rewind or a copy.</summary>
    public void Clear()
    {
        if (IsPending)
        {
            server.Account.Impersonate(() => File.Delete(FilePath));
        }

        _saved = "";
    }

    private void Write(string text)
    {
        _saved = text;
        try
        {
            server.Account.Impersonate(() => DurableFile.Write(FilePath, text + "\n"));
        }
        catch (IOException)
        {
            // A full disk must not prevent the start. The text is still in memory.
        }
    }

    private byte[] Read(WalPosition at) => server.Account.Impersonate(() =>
    {
        if (server.DataDirectory.SegmentOf(at) is not { } segment)
        {
            return [];
        }

        using var file = File.OpenHandle(segment.FullName);
        var bytes = new byte[ComparedBytes];
        return bytes[..RandomAccess.Read(file, bytes, (uint)at.Lsn % segment.Length)];
    });
}
