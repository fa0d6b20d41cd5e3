using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Server;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Postgres.Settings;

/// <summary>Tries the values of the resource parameter <c>settings</c> without changing the server.</summary>
internal sealed class SettingsTrial(PostgresServer server)
{
    private const string LibraryPath = "dynamic_library_path";
    private const string LocalLibraries = "local_preload_libraries";

    private static readonly string[] s_librarySettings =
        ["shared_preload_libraries", "session_preload_libraries", LocalLibraries, "archive_library"];

    /// <summary>Returns why the server could not use the values, or could not start with them. Returns empty if nothing
    /// speaks against them.</summary>
    public async Task<string> Validate(ValueMap<string> values, CancellationToken cancel)
    {
        // A file keeps the values off the command line, which every user can read.
        const string name = "ha-proposed.conf";
        var path = Path.Combine(server.Settings.Data, name);
        server.DataDirectory.Write(
            name, ServerConfiguration.WithSettings("", [.. values.Select(one => (one.Key, (string?)one.Value))]));
        var error = await server.Programs.CheckConfiguration(path, cancel);
        server.Account.Impersonate(() => File.Delete(path));
        error = error.Length > 0 ? error : await MissingLibrary(values, cancel);
        return error.Length > 0 ? error : await TryStart(values, cancel);
    }

    /// <summary>Returns why the server could not start with its files as they are, or empty.</summary>
    public Task<string> TryCurrent(CancellationToken cancel) => TryStart(server.DataDirectory.Settings, cancel);

    private async Task<string> TryStart(ValueMap<string> values, CancellationToken cancel)
    {
        var file = server.DataDirectory.Settings;
        try
        {
            return await TryStart(
                ServerConfiguration.WithSettings(file, SharedConfiguration.Changes(file, values)), cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The settings are not at fault, and a server that does not start with them returns to its last ones.
            server.Log(SafeText.Of($"the resource parameter settings is applied without a trial start: {e.Message}"));
            return "";
        }
    }

    // The trial runs in a directory of links to the data, in which only postgresql.auto.conf and the lock file differ.
    private async Task<string> TryStart(string proposed, CancellationToken cancel)
    {
        if (!PostgresVersions.CanTryStart(server.DataDirectory.Version ?? 0))
        {
            return "";
        }

        var trial = "";
        try
        {
            trial = server.Account.Impersonate(() => Directory.CreateTempSubdirectory("ha-postgresql-").FullName);
            server.Account.Impersonate(() => FillTrial(trial, proposed));
            return await server.Programs.TryStart(trial, cancel);
        }
        finally
        {
            server.Account.Impersonate(() => RemoveTrial(trial));
        }
    }

    // File.Delete removes a link, and never what it points to.
    private static void RemoveTrial(string trial)
    {
        if (trial.Length > 0)
        {
            Array.ForEach(Directory.GetFileSystemEntries(trial), File.Delete);
            Directory.Delete(trial);
        }
    }

    private void FillTrial(string trial, string settings)
    {
        SelinuxLabels.Copy(server.Settings.Data, trial);
        File.WriteAllText(Path.Combine(trial, PostgresDataDirectory.AutoFile), settings);
        foreach (var entry in Directory.GetFileSystemEntries(server.Settings.Data))
        {
            if (Path.GetFileName(entry) is not (PostgresDataDirectory.AutoFile or "postmaster.pid") and var name)
            {
                File.CreateSymbolicLink(Path.Combine(trial, name), entry);
            }
        }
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
}
