using System.Text.RegularExpressions;
using Ha.Databases.Data;
using Ha.Mariadb.Data;
using Ha.Mariadb.Settings;
using static Ha.Mariadb.Server.MariadbPrograms;

namespace Ha.Mariadb.Server;

/// <summary>Where a server keeps the files that its configuration can place outside the data directory. The relay log
/// is not among them, because the agent always places it inside. Use this type with the privileges of the server's
/// account.</summary>
/// <param name="Data">The data directory.</param>
/// <param name="Binlog">The path of the binlog files without their suffix. Null if the server chooses the name, which
/// is then in the data directory.</param>
/// <param name="Index">The path of the binlog index; null if the server chooses the name.</param>
/// <param name="ReplicaFiles">The configured files that describe the relay log and the replication source.</param>
/// <param name="EngineDirectories">The other directories that have files of a storage engine.</param>
internal sealed partial record ServerLayout(
    string Data, string? Binlog, string? Index, IReadOnlyList<string> ReplicaFiles,
    IReadOnlyList<string> EngineDirectories)
{
    /// <summary>The name of a stamp file, or its suffix; see <see cref="ExternalFiles"/>.</summary>
    public const string StampName = "ha-stamp";

    private static readonly string[] s_replicaFileOptions = ["relay-log-index", "relay-log-info-file", "master-info-file"];

    /// <summary>The options that each move storage engine files to one other directory.</summary>
    public static IReadOnlyList<string> EngineOptions { get; } =
        ["innodb-data-home-dir", "innodb-log-group-home-dir", "innodb-undo-directory", "aria-log-dir-path"];

    /// <summary>True if the server writes a binlog also without the agent's options.</summary>
    public bool IsLogConfigured { get; init; }

    /// <summary>The stamp files beside the binlog and beside its index.</summary>
    public IReadOnlyList<string> LogStamps =>
    [
        .. new[] { Binlog, Index }.OfType<string>().DistinctBy(Path.GetDirectoryName).Select(path => $"{path}.{StampName}"),
    ];

    /// <summary>The stamp files in <see cref="EngineDirectories"/>.</summary>
    public IReadOnlyList<string> EngineStamps => [.. EngineDirectories.Select(path => Path.Combine(path, StampName))];

    /// <summary>True if a copy of the data directory alone would lack some of the server's files.</summary>
    public bool IsSplit => EngineDirectories.Count > 0 || IsOutside(Binlog) || IsOutside(Index);

    /// <summary>The path whose <see cref="KeptData"/> has the replaced binlogs; null if they are kept in the data
    /// directory. They stay on their own file system, so keeping them needs no space.</summary>
    public string? KeptBeside => IsOutside(Binlog) ? Binlog : null;

    /// <summary>True if the binlog index is missing or empty, so that the server would begin a new binlog.</summary>
    public bool LacksBinlog => Index is not null && new FileInfo(Index) is not { Exists: true, Length: > 0 };

    /// <summary>Derives the layout from the options in the server's configuration files.</summary>
    public static ServerLayout Of(MariadbSettings settings, ServerDialect dialect, IReadOnlyList<string> configured)
    {
        string? PathOf(string? value) => value is { Length: > 0 } ? Path.GetFullPath(value, settings.Data) : null;
        var binlog = PathOf(ValueOf(configured, "log-bin") ?? dialect.DefaultBinlog) is { } named ? StemOf(named) : null;
        var index = PathOf(ValueOf(configured, "log-bin-index")) is { } own
            ? Path.HasExtension(own) ? own : own + ".index"
            : binlog is null ? null : binlog + ".index";
        return new ServerLayout(
            settings.Data, binlog, index,
            [.. s_replicaFileOptions.Select(name => PathOf(ValueOf(configured, name))).OfType<string>()],
            [
                .. EngineOptions.Select(name => PathOf(ValueOf(configured, name))?.TrimEnd('/')).OfType<string>()
                    .Where(path => !IsSame(path, settings.Data)).Distinct(StringComparer.Ordinal),
            ])
        {
            IsLogConfigured = ValueOf(configured, "log-bin") is not null,
        };
    }

    /// <summary>Moves the binlog and the files that describe replication aside. The stamps go last, so that an
    /// interrupted call is noticed.</summary>
    /// <param name="keptName">The name for the old files; see <see cref="KeptData"/>.</param>
    /// <returns>The directory that received the files, or null if there were none.</returns>
    public string? MoveLogsAside(string keptName)
    {
        var kept = KeptBeside is { } stem ? Path.Combine(stem + KeptData.Name, keptName)
            : KeptData.Inside(Data, keptName);
        var paths = BinlogFiles().Concat(ReplicaFiles.Where(IsOutside)).Append(Index).Concat(LogStamps)
            .OfType<string>().Where(File.Exists).Distinct(StringComparer.Ordinal).ToList();
        if (paths.Count == 0)
        {
            return null;
        }

        KeptData.Create(kept);
        paths.ForEach(path => File.Move(path, Path.Combine(kept, Path.GetFileName(path)), overwrite: true));
        paths.Select(path => Path.GetDirectoryName(path)!).Prepend(kept).Distinct(StringComparer.Ordinal).ToList()
            .ForEach(DurableFile.SyncDirectory);
        return kept;
    }

    /// <summary>Returns the paths of the binlog's files.</summary>
    public IEnumerable<string> BinlogFiles() =>
        Binlog is { } stem && Path.GetDirectoryName(stem) is { } directory && Directory.Exists(directory)
            ? Directory.GetFiles(directory).Where(
                path => path.StartsWith(stem, StringComparison.Ordinal) && BinlogSuffix().IsMatch(path[stem.Length..]))
            : [];

    private bool IsOutside(string? path) => path is not null && !IsSame(Path.GetDirectoryName(path) ?? "/", Data);

    private static bool IsSame(string one, string other) =>
        one == other || (FileStatus.Of(one) is { } found && FileStatus.Of(other)?.IsSameAs(found) == true);

    // The server removes the extension from the configured name. If the name has several dots, the existing files show
    // which of them began the extension.
    private static string StemOf(string path)
    {
        var shortest = Path.Combine(Path.GetDirectoryName(path) ?? "/", Path.GetFileName(path).Split('.')[0]);
        var longest = Path.ChangeExtension(path, null);
        return !File.Exists(longest + ".index") && File.Exists(shortest + ".index") ? shortest : longest;
    }

    [GeneratedRegex(@"\A\.(\d{6,}(\.idx)?|state)\z")]
    private static partial Regex BinlogSuffix();
}
