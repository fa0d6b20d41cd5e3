using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Distributions;

namespace Ha.Mariadb.Data;

/// <summary>Copies a MariaDB primary's data with mariadb-backup. The node that needs the copy requests it and listens
/// on a port; the primary's agent connects and streams the backup. The two sides exchange certificate fingerprints
/// through node attributes.</summary>
internal sealed class MariadbCopy(MariadbServer server) : IServerCopy
{
    /// <summary>The attribute with which a node requests a copy. Its value is the node's certificate
    /// fingerprint.</summary>
    private const string Wanted = "copy-wanted";

    /// <summary>The attribute with the primary's reply: the requester's fingerprint, followed by the primary's own
    /// fingerprint or an error message.</summary>
    private const string Given = "copy-given";

    private const int KeepAliveSeconds = 30;
    private const string Backup = "/usr/bin/mariadb-backup";
    private const string Unpack = "/usr/bin/mbstream";

    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_prepareTimeout = TimeSpan.FromHours(12);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly Dictionary<string, string> s_noEnvironment = new(StringComparer.Ordinal);

    // The primary's position in the GTID domains that the cluster does not write. A backup omits a domain whose last
    // transaction has another server_id, and the replica would then apply that domain again from its beginning.
    private const string Domains = "domains";

    // The file in which a backup records its binlog position. It was renamed in MariaDB 11.
    private static readonly string[] s_positionFiles = ["xtrabackup_binlog_info", "mariadb_backup_binlog_info"];

    private Task _giving = Task.CompletedTask;
    private string _answered = "";

    /// <summary>Returns an error message if the backup tools are not installed on this host, otherwise empty.</summary>
    public static string CheckInstalled() => Array.Find([Backup, Unpack], path => !File.Exists(path)) is { } absent
        ? $"{absent} does not exist; {Distribution.Host.Install(Distribution.Host.Mariadb.BackupPackage!)}" : "";

    /// <summary>Starts sending a copy in the background if a node has requested one. Only one copy runs at a
    /// time.</summary>
    public async Task Serve(CancellationToken cancel)
    {
        var cluster = server.Facts.Cluster;
        var request = cluster.Members.Where(node => node != cluster.Self)
            .Select(node => (Node: node, Fingerprint: server.Facts.Published(node, Wanted)))
            .FirstOrDefault(one => one.Fingerprint is not null);
        if (!_giving.IsCompleted || request.Fingerprint == _answered)
        {
            return;
        }

        _answered = request.Fingerprint ?? "";
        if (request.Fingerprint is { } fingerprint)
        {
            _giving = Task.Run(() => ServeNode(request.Node, fingerprint, cancel), CancellationToken.None);
        }
        else
        {
            await server.Facts.Publish(Given, null, cancel);
        }
    }

    /// <inheritdoc/>
    public bool IsHoldingWrites => false;

    /// <inheritdoc/>
    public Task CleanUp(CancellationToken cancel) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<(string Position, RepairResult Result)> Fetch(
        SyncRecord record, string fresh, CancellationToken cancel)
    {
        try
        {
            var error = await ReceiveWhilePrimary(record, fresh, cancel);
            var domains = server.Facts.Published(record.Primary, Domains) ?? "";
            error = error.Length > 0 ? error : await Prepare(fresh, cancel);
            if (error.Length > 0)
            {
                // A copy that the primary never began costs nothing to try again.
                var hasBegun = server.Account.Impersonate(() => Directory.GetFileSystemEntries(fresh)).Length > 0;
                return ("", new RepairResult(error, hasBegun));
            }

            return server.Account.Impersonate(() => PositionIn(fresh)) is { } position
                ? (GtidText.MergeAll(position, domains), RepairResult.Done)
                : ("", new RepairResult("the data copied from the primary includes no binlog position from which to start replication"));
        }
        finally
        {
            await server.Facts.Publish(Wanted, null, CancellationToken.None);
        }
    }

    /// <summary>True if the exception is an expected failure of a copy rather than a bug.</summary>
    public static bool IsExpected(Exception e) =>
        MariadbServer.IsExpected(e) || e is AuthenticationException or System.ComponentModel.Win32Exception;

    // A host that loses power closes no connection, so the transfer would wait forever.
    private async Task<string> ReceiveWhilePrimary(SyncRecord record, string fresh, CancellationToken cancel)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var receiving = Receive(record.Primary, fresh, abort.Token);
        while (!await receiving.EndsWithin(s_pollInterval, server.Time))
        {
            if (server.Facts.Record?.PromotionId != record.PromotionId
                || server.Facts.PrimaryAt(record.Primary) is null)
            {
                await abort.CancelAsync();
                await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return $"{record.Primary} stopped being the primary while its data was being copied to this node, so the copy was aborted";
            }
        }

        return await receiving;
    }

    private async Task<string> Receive(string primary, string fresh, CancellationToken cancel)
    {
        using var link = new CopyLink(server.Time);
        using var listener = new TcpListener(AddressOf(server.Facts.Cluster), server.Settings.CopyPort);
        listener.Start();
        await server.Facts.Publish(Wanted, link.Fingerprint, cancel);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(s_connectTimeout);
        try
        {
            string other;
            while (OfferOf(primary, link.Fingerprint) is var offer)
            {
                if (offer is [_, "no", var reason])
                {
                    return $"{primary} cannot send a copy of its data: {reason}";
                }

                if (offer is [_, "yes", var known])
                {
                    other = known;
                    break;
                }

                await server.Facts.Cluster.NextChange(deadline.Token);
            }

            using var socket = await listener.AcceptSocketAsync(deadline.Token);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            await using var stream = await link.AuthenticateAsServer(socket, other, deadline.Token);
            deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            using var unpack = PipedProgram.Start(server.Account, [Unpack, "-x", "-C", fresh]);
            var isComplete = await CopyLink.Receive(stream, unpack.Input, cancel);
            var error = await unpack.WaitForExit(cancel);
            return error.Length > 0 ? $"the data copied from the primary cannot be written: {error}"
                : isComplete ? "" : $"mariadb-backup failed on {primary}. See the ha daemon's log on that node";
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{primary} did not connect within {s_connectTimeout.TotalSeconds} s to send a copy of its data. Check that port {server.Settings.CopyPort} is open on {server.Facts.Cluster.Self}");
        }
    }

    private string[]? OfferOf(string primary, string fingerprint) =>
        server.Facts.Published(primary, Given)?.Split(' ', 3) is { } offer && offer[0] == fingerprint ? offer : null;

    private async Task<string> Prepare(string fresh, CancellationToken cancel)
    {
        // The prepare step must not be skipped: a server also starts on an unprepared backup, and appears healthy.
        var end = await server.Account.Run(
            Backup, ["--prepare", $"--target-dir={fresh}"], s_noEnvironment, s_prepareTimeout, cancel);
        return end.ExitCode == 0 ? "" : SafeText.Of(
            $"mariadb-backup could not prepare the copy of the primary's data: {end.Errors.Trim().Split('\n')[^1]}");
    }

    // The position is empty if nothing was ever written to the binlog.
    private static string? PositionIn(string fresh) => s_positionFiles
        .Select(name => Path.Combine(fresh, name))
        .Where(File.Exists)
        .Select(path => File.ReadAllText(path).Trim().Split('\t'))
        .Select(fields => fields.Length > 2 ? GtidText.MergeAll(fields[2], "") : "")
        .FirstOrDefault();

    private async Task ServeNode(string node, string wanted, CancellationToken cancel)
    {
        var error = CheckInstalled();
        try
        {
            if (error.Length == 0)
            {
                server.Log($"sending a copy of the data to {node}");
                error = await Send(node, wanted, cancel);
                server.Log(error.Length == 0 ? $"sent a copy of the data to {node}" : error);
            }
        }
        catch (Exception e) when (IsExpected(e) || e is OperationCanceledException)
        {
            error = SafeText.Of(e.Message);
            server.Log($"cannot send a copy of the data to {node}: {error}");
        }

        await server.Facts.Publish(Given, error.Length == 0 ? null : $"{wanted} no {error}", CancellationToken.None);
    }

    private async Task<string> Send(string node, string wanted, CancellationToken cancel)
    {
        using var link = new CopyLink(server.Time);
        var domains = GtidText.OtherDomains(server.LastStatus?.Logged ?? "");
        await server.Facts.Publish(Domains, domains.Length > 0 ? domains : null, cancel);
        await server.Facts.Publish(Given, $"{wanted} yes {link.Fingerprint}", cancel);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(s_connectTimeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(
            server.Facts.Cluster.AddressOf(node), server.Settings.CopyPort, deadline.Token);
        await using var stream = await link.AuthenticateAsClient(socket, wanted, deadline.Token);
        using var backup = PipedProgram.Start(
            server.Account,
            [
                Backup, .. server.Settings.ConfigFile is { } file ? [$"--defaults-file={file}"] : Array.Empty<string>(),
                "--backup", "--stream=mbstream", $"--datadir={server.Settings.Data}", $"--socket={server.Settings.Socket}",
                $"--user={server.Settings.User}", "--target-dir=/tmp",
            ]);
        var error = "";
        var sending = CopyLink.Send(
            backup.Output, stream,
            async () => (error = await backup.WaitForExit(cancel)).Length == 0, cancel);
        while (!sending.IsCompleted)
        {
            await new WaitingCommits(server).Release(cancel);
            await Task.WhenAny(sending, Task.Delay(s_pollInterval, server.Time, cancel));
        }

        await sending;
        return error.Length == 0 ? "" : $"mariadb-backup failed: {error}";
    }

    private static IPAddress AddressOf(IClusterFacts cluster) =>
        AddressText.ParseStored(cluster.AddressOf(cluster.Self)) ?? IPAddress.IPv6Any;
}
