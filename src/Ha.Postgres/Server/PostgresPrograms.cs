using System.Runtime.InteropServices;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Processes;

namespace Ha.Postgres.Server;

/// <summary>Runs PostgreSQL's programs (pg_ctl, pg_rewind, pg_basebackup, postgres) under the server's
/// account.</summary>
internal sealed class PostgresPrograms(
    PostgresSettings settings, ServerAccount account, PostgresDataDirectory dataDirectory, string node)
{
    private const string CopyName = "ha:copy";

    // Larger files are not preserved across a rewind, because they are held in memory.
    private const long MaxOwnFileBytes = 1 << 20;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode ForAll = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(10);
    private static readonly Dictionary<string, string> s_noEnvironment = new(StringComparer.Ordinal);

    private (DateTime? At, string Value) _commit;
    private ((DateTime, string) Version, string[] Values)? _limits;

    /// <summary>Checks that the data's version is supported and its binaries are installed. Returns an error message,
    /// or empty if so.</summary>
    public string CheckInstalled()
    {
        if (dataDirectory.Version is { } major && PostgresVersions.CheckVersion(major) is { Length: > 0 } refusal)
        {
            return $"the data in {settings.Data} cannot be used: {refusal}";
        }

        var absent = new[] { "postgres", "pg_ctl", "pg_rewind", "pg_basebackup" }
            .FirstOrDefault(name => !File.Exists(Path.Combine(dataDirectory.BinDirectory, name)));
        return absent is null ? ""
            : $"{Path.Combine(dataDirectory.BinDirectory, absent)} does not exist" + (dataDirectory.HasData
                ? $"; the data in {settings.Data} is from PostgreSQL {dataDirectory.Version}, "
                    + $"so install that version ({PackagedServers.OfHost.PackagesOf(dataDirectory.Version)}) or set the parameter bindir to the directory of its binaries"
                : $"; install PostgreSQL ({PackagedServers.OfHost.PackagesOf(null)})");
    }

    /// <summary>Returns an error if the configuration file sets another data directory, otherwise empty. That setting
    /// overrides the command line, so the server would open data that is not prepared as a standby.</summary>
    public async Task<string> CheckDataDirectory(CancellationToken cancel) =>
        await Setting("data_directory", cancel) is ['/', ..] other && !IsSameDirectory(other, settings.Data)
            ? SafeText.Of($"data_directory is {other} in {settings.ConfigFile ?? "postgresql.conf"}, but the resource's pgdata is {settings.Data}. Set both to the same directory")
            : "";

    /// <summary>True if two paths lead to one directory, also through a symbolic link or a bind mount.</summary>
    public static bool IsSameDirectory(string one, string other) => one.TrimEnd('/') == other.TrimEnd('/')
        || (FileStatus.Of(one) is { } found && FileStatus.Of(other)?.IsSameAs(found) == true);

    /// <summary>Launches the server without waiting for it to be ready. It is detached so that it survives a restart of
    /// the daemon.</summary>
    /// <param name="timeline">The timeline to recover along; null for the latest.</param>
    /// <param name="cancel">Cancels the preparations.</param>
    /// <param name="readsArchive">False to ignore <c>restore_command</c>.</param>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Start(int? timeline, CancellationToken cancel, bool readsArchive = true)
    {
        account.CreateDirectory(settings.SocketDirectory, ForAll);
        if (PostgresVersions.NeedsStatsDirectory(dataDirectory.Version ?? 0)
            && await Setting("stats_temp_directory", cancel) is ['/', ..] statistics)
        {
            // On Debian this directory is under /run and disappears at each boot. Without it, autovacuum never runs.
            account.CreateDirectory(statistics, OwnerOnly);
        }

        if (_commit.At != dataDirectory.ConfiguredAt)
        {
            // Cache the value until the configuration file changes. Reading it spawns a process, and clients may be
            // waiting for this start.
            _commit = (dataDirectory.ConfiguredAt, await Setting("synchronous_commit", cancel));
        }

        var commit = settings.Rule.Needed == 0 ? null : CommitChecks.SafeValue(_commit.Value);
        string[] arguments =
        [
            .. ServerConfiguration.StartArguments(settings, node, commit, timeline), .. await RaisedLimits(cancel),
            .. readsArchive ? Array.Empty<string>() : ["-c", "restore_command="],
        ];

        // The launch is not cancelable after this point: the server would keep starting while the agent cannot yet find
        // its process.
        cancel.ThrowIfCancellationRequested();

        // pg_ctl passes these options to a shell, so they must be quoted.
        var options = string.Join(' ', arguments.Select(word =>
            $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'"));
        var environment = dataDirectory.Environment();
        environment.TryAdd("PG_OOM_ADJUST_FILE", "/proc/self/oom_score_adj");
        return await Run(
            "pg_ctl",
            ["start", "-W", "-s", "-D", settings.Data, "-l", dataDirectory.StartLog, "-o", options],
            environment, s_startTimeout, CancellationToken.None);
    }

    /// <summary>Makes the kernel kill a backend rather than the postmaster, as Debian's unit does. The backends reset
    /// their own score.</summary>
    public static void ProtectFromOomKiller(int postmaster)
    {
        try
        {
            File.WriteAllText($"/proc/{postmaster}/oom_score_adj", "-900");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A container may not allow it.
        }
    }

    /// <summary>Returns which parameter has changed since the agent started the server, or empty.</summary>
    public string WhyOutdated(int postmaster)
    {
        var arguments = ServerProcess.TitleOf(postmaster).Split('\0');
        if (!arguments.Contains($"cluster_name={node}"))
        {
            return "";
        }

        var config = Array.Find(arguments, word => word.StartsWith("config_file=", StringComparison.Ordinal));
        return config != Config.LastOrDefault() ? "the parameter config has changed"
            : FileStatus.Of(arguments[0]) is { } running && FileStatus.Of($"{dataDirectory.BinDirectory}/postgres")?.IsSameAs(running) == false
                ? "the parameter bindir has changed" : "";
    }

    /// <summary>Returns PostgreSQL's objection to a configuration file, or empty.</summary>
    public async Task<string> CheckConfiguration(string path, CancellationToken cancel)
    {
        // In the real data directory, postgresql.auto.conf would hide the values that it also sets.
        var end = await account.Run(
            Path.Combine(dataDirectory.BinDirectory, "postgres"), ["-C", "port", "-D", "/", "-c", $"config_file={path}"],
            s_noEnvironment, s_startTimeout, cancel);
        var line = end.Errors.Split('\n').FirstOrDefault(text => !text.Contains("/postgresql.auto.conf", StringComparison.Ordinal), "");
        return end.ExitCode == 0 ? "" : SafeText.Of($"PostgreSQL reports: {line.Split(":  ", 2)[^1].Split(" in file ")[0]}");
    }

    /// <summary>Returns why a server in the given directory fails before it allocates shared memory, or empty. See
    /// <see cref="PostgresVersions.CanTryStart"/>.</summary>
    public async Task<string> TryStart(string directory, CancellationToken cancel)
    {
        var end = await account.Run(
            Path.Combine(dataDirectory.BinDirectory, "postgres"),
            ["-C", "shared_memory_size", "-D", directory, .. Config, "-c", $"data_directory={directory}"],
            dataDirectory.Environment(), s_startTimeout, cancel);
        var error = StartErrors.In(end.Errors.Split('\n')).Replace(directory, settings.Data, StringComparison.Ordinal);
        return end is { ExitCode: 0 } or { TimedOut: true } ? "" : SafeText.Of($"the server would not start: {error}");
    }

    /// <summary>Returns the directory that $libdir stands for, or empty if pg_config is not installed.</summary>
    public async Task<string> LibraryDirectory(CancellationToken cancel)
    {
        var program = Path.Combine(dataDirectory.BinDirectory, "pg_config");
        var end = await account.Run(program, ["--pkglibdir"], s_noEnvironment, s_startTimeout, cancel);
        return end.ExitCode == 0 ? end.Output.Trim() : "";
    }

    /// <summary>Runs <c>archive_command</c> for a file, as the server would. Returns an error, or empty.</summary>
    public async Task<string> Archive(string path)
    {
        var (command, limit) = (await Setting("archive_command", CancellationToken.None), TimeSpan.FromMinutes(5));
        if (command is "" or "(disabled)" || path.Any(
            letter => !char.IsAsciiLetterOrDigit(letter) && !"/._-".Contains(letter, StringComparison.Ordinal)))
        {
            return "there is no archive_command that can take this path, so archive these files by hand";
        }

        var expanded = string.Join('%', command.Split("%%").Select(part =>
            part.Replace("%p", path, StringComparison.Ordinal)
                .Replace("%f", Path.GetFileName(path), StringComparison.Ordinal)));
        var environment = dataDirectory.Environment();
        environment["PGDATA"] = settings.Data;
        var end = await account.Run("/bin/sh", ["-c", $"cd \"$PGDATA\" || exit\n{expanded}"], environment, limit, CancellationToken.None);
        return ErrorOf("archive_command", end, limit).TrimEnd(':', ' ');
    }

    /// <summary>Runs pg_rewind to remove changes that the primary never had.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Rewind(string address, TimeSpan timeout, CancellationToken cancel)
    {
        // The checkpoint of crash recovery would remove the WAL that pg_rewind must read.
        const string name = "wal_keep_size";
        const string everything = "999TB";
        var before = ServerConfiguration.ValueOf(dataDirectory.Settings, name);
        dataDirectory.Set((name, everything));
        try
        {
            return await RunRewind(address, timeout, cancel);
        }
        finally
        {
            // A rewind that changes the data also replaces the file.
            if (ServerConfiguration.ValueOf(dataDirectory.Settings, name) == everything)
            {
                dataDirectory.Set((name, before is "" or everything ? null : before));
            }
        }
    }

    private async Task<string> RunRewind(string address, TimeSpan timeout, CancellationToken cancel)
    {
        string[] config = [];
        if (settings.ConfigFile is { } file && PostgresVersions.CanRewindWithConfig(dataDirectory.Version ?? 0))
        {
            config = [$"--config-file={file}"];
        }
        else if (settings.ConfigFile is not null)
        {
            // Run crash recovery here. This version of pg_rewind would run it with a server that expects its
            // configuration in the data directory.
            config = ["--no-ensure-shutdown"];
            if (await Recover(timeout, cancel) is { Length: > 0 } error)
            {
                return error;
            }
        }

        // pg_rewind would replace or delete files that are not part of the database, such as this host's TLS key.
        var own = account.Impersonate(ReadOwnFiles);
        try
        {
            return await Run(
                "pg_rewind", ["--target-pgdata", settings.Data, "--source-server", Source(address), .. config],
                await ClientEnvironment(address, cancel), timeout, cancel);
        }
        finally
        {
            account.Impersonate(() => own.ForEach(one =>
            {
                File.Delete(one.Path);
                File.WriteAllBytes(one.Path, one.Bytes);
                File.SetUnixFileMode(one.Path, one.Mode);
            }));
        }
    }

    /// <summary>Takes a base backup of a server and replaces the local data with it. The old data is moved aside only
    /// after the backup is complete.</summary>
    /// <param name="address">That server's host.</param>
    /// <param name="tablespaces">The tablespace directories outside the data directory.</param>
    /// <param name="keptName">The name for the old data.</param>
    /// <param name="required">The <see cref="RequiredPosition"/> of a standby's copy; null for the primary's.</param>
    /// <returns>An error message, or empty on success.</returns>
    public Task<string> Clone(
        string address, IReadOnlyList<string> tablespaces, string keptName, WalPosition? required, TimeSpan timeout,
        CancellationToken cancel) => Replace(tablespaces, keptName, async copy =>
        {
            var error = await Run(
                "pg_basebackup",
                [
                    "-D", copy.StagingPath, "-d", Source(address), "-X", "stream", "-c", "fast", "--no-password", .. Rate,
                    .. copy.Arguments,
                ],
                await ClientEnvironment(address, cancel), timeout, cancel);
            if (error.Length == 0 && required is { } position)
            {
                Require(copy, position);
            }

            return error;
        });

    /// <summary>Runs the resource's <c>clone_command</c> and replaces the local data with the backup that it
    /// restores.</summary>
    /// <param name="primary">The system identifier that the backup must have, and its
    /// <see cref="RequiredPosition"/>.</param>
    /// <returns>An error message, or empty on success.</returns>
    public Task<string> RestoreBackup(
        string command, ReplicationAnswer.Accepted primary, string keptName, TimeSpan timeout,
        CancellationToken cancel) =>
        Replace([], keptName, async copy =>
        {
            account.CreateDirectory(copy.StagingPath, OwnerOnly);
            var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["HA_TARGET"] = copy.StagingPath };
            var end = await account.Run("/bin/sh", ["-c", command], environment, timeout, cancel);
            if (ErrorOf("clone_command", end, timeout) is { Length: > 0 } error)
            {
                return error;
            }

            if (new PostgresDataDirectory(settings with { Data = copy.StagingPath }, account).Control()
                .Control?.SystemId
                != primary.SystemId)
            {
                return "clone_command did not restore a backup of this database into the directory that ha passed to it in $HA_TARGET";
            }

            account.Impersonate(copy.AdaptRestored);
            Require(copy, primary.Position);
            return "";
        });

    private void Require(DataCopy copy, WalPosition position) => account.Impersonate(
        () => DurableFile.Write(Path.Combine(copy.StagingPath, RequiredPosition.FileName), $"{position}\n"));

    private async Task<string> Replace(
        IReadOnlyList<string> tablespaces, string keptName, Func<DataCopy, Task<string>> fill)
    {
        try
        {
            account.CreateDirectory(settings.Data, OwnerOnly);
            var copy = await account.ImpersonateAsync(() => DataCopy.Begin(settings.Data, tablespaces));
            if (!copy.IsComplete && await fill(copy) is { Length: > 0 } error)
            {
                return error;
            }

            await account.ImpersonateAsync(() => copy.PutInPlace(keptName));
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the data directory could not be replaced with a new copy of the database: {e.Message}";
        }
    }

    private List<(string Path, byte[] Bytes, UnixFileMode Mode)> ReadOwnFiles() =>
    [
        .. new DirectoryInfo(settings.Data).GetFiles()
            .Where(file => file is { LinkTarget: null, Length: <= MaxOwnFileBytes }
                && file.UnixFileMode.HasFlag(UnixFileMode.UserRead) && account.Owns(file.FullName) == true
                && !DataCopy.IsDatabaseEntry(file.Name))
            .Select(file => (file.FullName, File.ReadAllBytes(file.FullName), file.UnixFileMode)),
    ];

    // The configured values are cached like synchronous_commit, unless one could not be read.
    private async Task<IEnumerable<string>> RaisedLimits(CancellationToken cancel)
    {
        var altered = dataDirectory.Settings;
        var version = (dataDirectory.ConfiguredAt,
            string.Join(' ', StandbyLimits.Names.Select(name => ServerConfiguration.ValueOf(altered, name))));
        if (_limits?.Version != version || _limits!.Value.Values.Contains(""))
        {
            _limits = (version, await Task.WhenAll(StandbyLimits.Names.Select(name => Setting(name, cancel))));
        }

        return await LimitsAbove(_limits!.Value.Values, cancel);
    }

    /// <summary>True if the primary has had a higher value for one of the <see cref="StandbyLimits"/>.</summary>
    public async Task<bool> ExceedsLimits(string[] values) => (await LimitsAbove(values, CancellationToken.None)).Any();

    private async Task<IEnumerable<string>> LimitsAbove(string[] values, CancellationToken cancel)
    {
        var control = await account.Run(
            Path.Combine(dataDirectory.BinDirectory, "pg_controldata"), [settings.Data],
            new Dictionary<string, string>(StringComparer.Ordinal) { ["LC_ALL"] = "C" }, s_startTimeout, cancel);
        return StandbyLimits.Arguments(control.Output, values);
    }

    /// <summary>Reads a setting from the configuration files, without a server. Returns empty on failure.</summary>
    public async Task<string> Setting(string name, CancellationToken cancel)
    {
        var end = await account.Run(
            Path.Combine(dataDirectory.BinDirectory, "postgres"), ["-C", name, "-D", settings.Data, .. Config], s_noEnvironment, s_startTimeout,
            cancel);
        return end.ExitCode == 0 ? end.Output.Trim() : "";
    }

    private async Task<string> Recover(TimeSpan timeout, CancellationToken cancel) =>
        dataDirectory.Control().Control is { IsShutDown: true } ? ""
            : await Run(
                "postgres", ["--single", "-F", "-D", settings.Data, .. Config, "template1"], s_noEnvironment, timeout, cancel);

    private string[] Rate => settings.CloneRate > 0 ? [FormattableString.Invariant($"--max-rate={settings.CloneRate}M")] : [];

    private string[] Config => settings.ConfigFile is { } file ? ["-c", $"config_file={file}"] : [];

    // Uses a separate application_name. Under the node's name, the primary would count a running backup as a
    // synchronous standby.
    private string Source(string address) =>
        ServerConfiguration.CopyConnection(dataDirectory.Settings, settings, CopyName, address);

    private async Task<Dictionary<string, string>> ClientEnvironment(string address, CancellationToken cancel)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PGOPTIONS"] = await ReplicationProbe.OptionsFor(dataDirectory.RemoteSettings, address, cancel),
        };
        if (settings.ReplicationPassword is { } password)
        {
            environment["PGPASSWORD"] = password;
        }

        return environment;
    }

    private async Task<string> Run(
        string program, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment,
        TimeSpan timeout, CancellationToken cancel)
    {
        var end = await account.Run(
            Path.Combine(dataDirectory.BinDirectory, program), arguments, environment, timeout, cancel);
        return ErrorOf(program, end, timeout);
    }

    private static string ErrorOf(string program, ChildResult end, TimeSpan timeout)
    {
        var message = end.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .FirstOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase)
                || line.Contains("fatal", StringComparison.OrdinalIgnoreCase))
            ?? end.Errors.Trim().Split('\n')[^1];
        return end switch
        {
            { SpawnError: not 0 } => $"cannot execute {program}: {Marshal.GetPInvokeErrorMessage(end.SpawnError)}",
            { TimedOut: true } => $"{program} timed out after {timeout.TotalSeconds:0} s and was killed",
            { ExitCode: 0 } => "",
            _ => SafeText.Of($"{program} failed: {message}"),
        };
    }
}
