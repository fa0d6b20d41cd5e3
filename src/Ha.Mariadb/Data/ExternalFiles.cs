using System.Security.Cryptography;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Mariadb.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Data;

/// <summary>Detects that the data directory no longer belongs with the binlog or with a storage engine's directory,
/// because only one of them was restored, replaced or emptied.</summary>
/// <remarks>
/// <para>A server takes its GTID position from the binlog, and does not compare it with the tables. With an older data
/// directory it would skip transactions, and with an older binlog it would apply them twice.</para>
/// <para>The agent therefore writes the same random token (a stamp) to all of these directories: after a start, while
/// the binlog grows, and after the server has exited. The data directory's file has a line "TOKEN PREVIOUS PATH" for
/// each other stamp file. PREVIOUS differs from TOKEN only during an update, so that a crash then is harmless.</para>
/// </remarks>
internal sealed class ExternalFiles(MariadbServer server)
{
    private const string Absent = "-";
    private const string EngineFiles = "storage engine files (InnoDB or Aria logs or tablespaces)";

    // A snapshot that was taken less than this long before the host failed is not recognized as older.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly PeriodicCheck<bool> _stamping = new(server.Time, s_interval, false, MariadbServer.IsExpected);
    private volatile ServerLayout? _layout;
    private (int Process, string Logged)? _stampedFor;
    private long? _failedAt;
    private bool _hasRun;

    /// <summary>The paths besides the data directory that can have <see cref="KeptData"/>.</summary>
    public IReadOnlyList<string> KeptDirectories { get; private set; } = [];

    /// <summary>True if the data may start with a new binlog in spite of a mismatch, because the administrator has
    /// chosen it or the cluster has no database yet.</summary>
    public bool MayBeginNewHistory =>
        server.Facts.Record is null || server.Facts.AcceptedLoss?.Node == server.Facts.Cluster.Self;

    public OutsideChanges Outside { get; } = new(server);

    private string OwnPath => Path.Combine(server.Settings.Data, ServerLayout.StampName);

    /// <summary>Reads the layout from the server's configuration. Returns null and an error message if that
    /// fails.</summary>
    public async Task<(ServerLayout? Layout, string Error)> Reload(CancellationToken cancel)
    {
        var programs = server.Programs;
        var missing = await programs.CheckInstalled(cancel);
        var (configured, error) = missing.Length > 0 ? ([], missing) : await programs.ReadOptions(cancel);
        cancel.ThrowIfCancellationRequested();
        if (error.Length > 0)
        {
            _failedAt = server.Time.GetTimestamp();
            return (null, error);
        }

        var layout = server.Account.Impersonate(() => ServerLayout.Of(server.Settings, programs.Dialect, configured));
        KeptDirectories = server.Account.Impersonate(() => layout.KeptBeside) is { } beside ? [beside] : [];
        return (_layout = layout, "");
    }

    /// <summary>Returns why the stopped server's files do not belong together, or empty if they do.</summary>
    public async Task<string> FindMismatch(CancellationToken cancel) =>
        await Layout(cancel) is { } layout ? Mismatch(layout) : "";

    /// <summary>Runs <see cref="OutsideChanges.Check"/>, unless the files do not belong together. A replica
    /// must be able to replace such data.</summary>
    public async Task CheckOutside(CancellationToken cancel)
    {
        if (await Layout(cancel) is { } layout && Mismatch(layout).Length == 0)
        {
            Outside.Check(layout);
        }
    }

    /// <summary>Runs <see cref="CrashRecovery.Check"/> for the server's layout.</summary>
    public async Task<bool> CheckRecovery(MariadbStatus status, CancellationToken cancel) =>
        await server.Recovery.Check(status, await Layout(cancel) is { IsSplit: true }, cancel);

    /// <summary>Keeps the stamps of a running server current, in the background.</summary>
    public async Task Track(MariadbStatus status, CancellationToken cancel)
    {
        Outside.Track(status);

        // A server that was started by hand may be running on files that do not belong together.
        if (!status.IsOurs || await Layout(cancel) is not { } layout)
        {
            return;
        }

        var process = server.Process.Id;
        _hasRun = true;
        _stamping.Poll(() => server.Account.ImpersonateAsync(() =>
        {
            var current = (process, layout.IsSplit ? status.Logged : "");
            _stampedFor = _stampedFor == current || Stamp(layout) ? current : null;
            return true;
        }));
    }

    /// <summary>Writes the last stamps of a server that has exited, which makes every copy that was taken while it ran
    /// an older one.</summary>
    public async Task Finish(CancellationToken cancel)
    {
        if (await Layout(cancel) is { } layout && _hasRun && !server.Process.IsAlive())
        {
            _hasRun = false;
            Outside.Finish();
            if (Mismatch(layout).Length == 0)
            {
                server.Recovery.Clear();
                await server.Account.ImpersonateAsync(() => Stamp(layout));
            }
        }
    }

    /// <summary>Moves logs aside that do not belong to the data, if the data may start without them.</summary>
    /// <returns>The reason why the server must not start, or empty if it may.</returns>
    public async Task<string> PrepareLaunch(CancellationToken cancel)
    {
        _stamping.Reset();
        var (layout, error) = await Reload(cancel);
        if (layout is null)
        {
            return error;
        }

        var marker = server.DataDirectory.Marker;
        if (marker?.Run == MariadbMarker.Copy && KeptDirectories is [var beside]
            && server.Account.Impersonate(() => KeptData.List(beside)).Count == 0)
        {
            // An earlier release made this copy, and left the old data's binlog in place.
            MoveLogsAside(layout, isPinned: false);
        }

        Outside.BeforeLaunch();
        server.Recovery.PrepareStart();
        if (Mismatch(layout) is var mismatch && (mismatch.Length == 0 || !MayBeginNewHistory))
        {
            return mismatch;
        }

        if (server.Account.Impersonate(() => Stale(layout.EngineStamps.Where(File.Exists))) is { } stamp)
        {
            return SafeText.Of($"{Describe(stamp, EngineFiles)}. Restore both directories from the same backup. "
                + $"Then delete {stamp}, which holds no data and only lets ha detect such a mismatch");
        }

        // Crash recovery needs the binlog of a copy that was taken while its server ran.
        var keepsBinlog = LayoutMismatch(layout).Length == 0;
        BeginNewHistory();
        if (!keepsBinlog)
        {
            MoveLogsAside(layout, isPinned: true);
            server.Account.Impersonate(() => File.Delete(OwnPath));
        }

        return "";
    }

    /// <summary>Gives data whose position is unknown an identity of its own, so that no other node's data is compared
    /// with it.</summary>
    public void BeginNewHistory()
    {
        if (server.DataDirectory.Marker is { } marker)
        {
            var identity = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
            server.DataDirectory.Write(marker with { Identity = identity, Run = MariadbMarker.Clean });
        }

        server.Recovery.Clear();
    }

    private async Task<ServerLayout?> Layout(CancellationToken cancel) =>
        _layout is not null || (_failedAt is { } at && server.Time.GetElapsedTime(at) < RepairRules.RetryInterval)
            ? _layout : (await Reload(cancel)).Layout;

    private void MoveLogsAside(ServerLayout layout, bool isPinned)
    {
        var name = KeptData.NameOf(server.Time.GetUtcNow(), isPinned);
        if (server.Account.Impersonate(() => layout.MoveLogsAside(name)) is { } kept)
        {
            server.Log($"moved the binary log to {kept}, because that binary log does not match the current contents of the data directory");
        }
    }

    private string Mismatch(ServerLayout layout) =>
        LayoutMismatch(layout) is { Length: > 0 } mismatch ? mismatch : server.Recovery.Problem;

    private string LayoutMismatch(ServerLayout layout)
    {
        var marker = server.DataDirectory.Marker;
        if (server.DataDirectory.Kind == DataKind.None || marker?.Run == MariadbMarker.Copy)
        {
            return "";
        }

        lock (_gate)
        {
            return SafeText.Of(server.Account.Impersonate(() =>
                Stale(layout.EngineStamps) is { } engine ? Describe(engine, EngineFiles)
                : !layout.LacksBinlog ? (Stale(layout.LogStamps) is { } log ? Describe(log, "binary log") : "")

                // After a clean shutdown, the marker has the position at which a new binlog continues.
                : marker is null or { Run: MariadbMarker.Clean, Gtid.Length: > 0 } || !File.Exists(OwnPath) ? ""
                : $"the server was not shut down cleanly and {layout.Index} is missing, so the GTID position of its data is unknown"));
        }
    }

    private string Describe(string stamp, string contents) =>
        $"the data in {server.Settings.Data} does not match the {contents} in {Path.GetDirectoryName(stamp)}, because one of the two was restored or replaced";

    // Returns the first stamp file that the data directory does not expect. A path that it does not list is the result
    // of a changed option, and the administrator may have moved the files with or without their stamp.
    private string? Stale(IEnumerable<string> stamps)
    {
        var lines = (File.Exists(OwnPath) ? File.ReadAllLines(OwnPath) : []).Select(line => line.Split(' ', 3))
            .Where(words => words.Length == 3).ToList();
        return stamps.FirstOrDefault(path => TokenIn(path) is var token
            && !(lines.Find(words => words[2] == path) is { } line ? line[0] == token || line[1] == token
                : token == Absent || lines.Exists(words => words[0] == token)));
    }

    // Returns false if the stamps must be written again later.
    private bool Stamp(ServerLayout layout)
    {
        var token = RandomNumberGenerator.GetHexString(16);
        List<string> paths = [.. layout.LogStamps, .. layout.EngineStamps];
        lock (_gate)
        {
            if (paths.Count == 0 || layout.LacksBinlog)
            {
                return false;
            }

            try
            {
                DurableFile.Write(OwnPath, string.Concat(paths.Select(path => $"{token} {TokenIn(path)} {path}\n")));
                paths.ForEach(path => DurableFile.Write(path, token + "\n"));
                DurableFile.Write(
                    OwnPath, string.Concat(paths.Select(path => $"{token} {token} {path}\n")), mustSurvive: false);
                return true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The stamps still match. A full disk is reported separately, and must not fail a stop.
                return false;
            }
        }
    }

    private static string TokenIn(string path) =>
        File.Exists(path) && File.ReadAllText(path).Split(' ', '\n')[0] is { Length: > 0 } token ? token : Absent;
}
