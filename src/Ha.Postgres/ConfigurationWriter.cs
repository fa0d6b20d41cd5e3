using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Postgres;

/// <summary>Puts the <see cref="SharedConfiguration"/> into effect. Nothing stays in a file unless PostgreSQL accepts
/// it, because an invalid file would prevent every promotion and restart.</summary>
internal sealed class ConfigurationWriter(PostgresServer server)
{
    private const string RuleErrorSql = "select error from pg_hba_file_rules where error is not null limit 1";

    private const string LibraryPath = "dynamic_library_path";
    private const string LocalLibraries = "local_preload_libraries";

    private static readonly string[] s_librarySettings =
        ["shared_preload_libraries", "session_preload_libraries", LocalLibraries, "archive_library"];

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(30);

    private long _ranAt;
    private bool _wasInvalid;
    private PostgresSettings? _ranFor;
    private string _settingsError = "";
    private string _rulesError = "";

    public string[] Warnings => [_settingsError, _rulesError];

    /// <summary>Updates the files of a running server when that is due.</summary>
    public async Task Reconcile(CancellationToken cancel)
    {
        var interval = _ranFor == server.Settings && Warnings is not ["", ""] ? s_retryInterval : s_interval;
        if (server.Time.GetElapsedTime(_ranAt) < interval || server.DiskWarning().Length > 0)
        {
            return;
        }

        (_ranAt, _ranFor) = (server.Time.GetTimestamp(), server.Settings);
        await WriteSettings(cancel);
        try
        {
            _rulesError = await WriteRules(cancel) is [_, ..] error
                ? SafeText.Of($"the resource parameter hba is not in effect, because PostgreSQL rejects a rule ({error}). Correct it") : "";
        }
        catch (Exception e) when (e is UnauthorizedAccessException || PostgresServer.IsExpected(e))
        {
            _rulesError = server.Settings.AccessRules.Length == 0 ? "" : SafeText.Of($"the resource parameter hba could not be applied: {e.Message}");
        }
    }

    /// <summary>Reloads after an error in a file was corrected, because the server has ignored the agent's changes
    /// meanwhile.</summary>
    public void ReloadOnceValid(PostgresFindings found)
    {
        if (found.Digests is null || server.Facts.IsPaused)
        {
            return;
        }

        if (_wasInvalid && found.FileError.Length == 0)
        {
            server.Reload();
        }

        _wasInvalid = found.FileError.Length > 0;
    }

    /// <summary>Updates postgresql.auto.conf. The server need not be running.</summary>
    public async Task WriteSettings(CancellationToken cancel)
    {
        server.Archive.KeepFromRecycling();
        var (file, values) = (server.DataDirectory.Settings, server.Settings.Shared.Values);
        var changes = SharedConfiguration.Changes(file, values);
        _settingsError = server.Settings.Shared.Error;
        if (_settingsError.Length > 0 || ServerConfiguration.HasSettings(file, changes))
        {
            return;
        }

        if (await Validate(values, cancel) is [_, ..] error)
        {
            _settingsError = $"the resource parameter settings is not in effect ({error}). Correct it";
            return;
        }

        server.Configure(changes);
    }

    // A file keeps the values off the command line, which every user can read.
    private async Task<string> Validate(ValueMap<string> values, CancellationToken cancel)
    {
        const string name = "ha-proposed.conf";
        var path = Path.Combine(server.Settings.Data, name);
        server.DataDirectory.Write(
            name, ServerConfiguration.WithSettings("", [.. values.Select(one => (one.Key, (string?)one.Value))]));
        var error = await server.Programs.CheckConfiguration(path, cancel);
        server.Account.Impersonate(() => File.Delete(path));
        return error.Length > 0 ? error : await MissingLibrary(values, cancel);
    }

    // PostgreSQL accepts any name here, and fails only at the next start or connection.
    private async Task<string> MissingLibrary(ValueMap<string> values, CancellationToken cancel)
    {
        var names = (
            from setting in s_librarySettings
            from name in (values.GetValueOrDefault(setting) ?? "").Split(',')
            let plain = name.Trim(' ', '"', '\'')
            where plain.Length > 0
            select setting == LocalLibraries && !plain.Contains('/') ? $"$libdir/plugins/{plain}" : plain).ToList();
        if (names.Count == 0 || await server.Programs.LibraryDirectory(cancel) is not [_, ..] directory)
        {
            return "";
        }

        var search = values.GetValueOrDefault(LibraryPath) ?? await server.Programs.Setting(LibraryPath, cancel);
        bool Exists(string name) =>
            (name.Contains('/') ? [name] : $"{search}:$libdir".Split(':').Select(one => $"{one}/{name}"))
            .Select(one =>
                Path.Combine(server.Settings.Data, one.Replace("$libdir", directory, StringComparison.Ordinal)))
            .Any(one => File.Exists(one) || File.Exists($"{one}.so"));
        return names.Find(name => !Exists(name)) is { } missing
            ? SafeText.Of($"the library {missing} is not installed on this host") : "";
    }

    private async Task<string> WriteRules(CancellationToken cancel)
    {
        if (await server.Session(cancel) is not { } session)
        {
            return "";
        }

        var path = await session.QueryText("show hba_file", cancel);
        var before = server.DataDirectory.ReadText(path);
        var after = SharedConfiguration.WithRules(before, server.Settings.AccessRules);
        if (after == before || before.Length == 0)
        {
            return "";
        }

        var error = "the server did not answer";
        Replace(path, after);
        try
        {
            return error = await session.QueryText(RuleErrorSql, CancellationToken.None);
        }
        finally
        {
            if (error.Length > 0)
            {
                Replace(path, before);
            }

            server.Reload();
        }
    }

    private void Replace(string path, string text) => server.Account.Impersonate(() =>
    {
        var (target, mode) =
            (File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path, File.GetUnixFileMode(path));
        DurableFile.Write(target, text);
        File.SetUnixFileMode(target, mode);
    });
}
