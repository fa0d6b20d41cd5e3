using Ha.Databases;
using Ha.Postgres.Data;
using Ha.Postgres.Settings;

namespace Ha.Postgres.Server;

/// <summary>Finds out whether a running server could start again. PostgreSQL accepts a reload that names a missing
/// certificate or library, and fails only at its next start, which every switchover causes.</summary>
internal sealed class NextStart(PostgresServer server)
{
    // For a file that the configuration only names or includes.
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromMinutes(1);

    // An administrator who has corrected such a file is waiting.
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly PeriodicCheck<Trial> _trial =
        new(server.Time, TimeSpan.FromSeconds(2), new("", "", null), IsExpected);

    private Trial _last = new("", "", null);

    /// <summary>Returns why the server would not start, or empty.</summary>
    public string Poll()
    {
        var last = _last;
        _last = _trial.Poll(() => Run(last));
        return _last.Error;
    }

    private static bool IsExpected(Exception failure) =>
        failure is UnauthorizedAccessException || PostgresServer.IsExpected(failure);

    private async Task<Trial> Run(Trial last)
    {
        var files = server.Account.Impersonate(WriteTimes);
        var interval = last.Error.Length > 0 ? s_retryInterval : s_longestInterval;
        return files == last.Files && last.At is { } at && server.Time.GetElapsedTime(at) < interval ? last
            : new(files, await new SettingsTrial(server).TryCurrent(default), server.Time.GetTimestamp());
    }

    private string WriteTimes()
    {
        var main = server.Settings.ConfigFile ?? Path.Combine(server.Settings.Data, "postgresql.conf");
        var included = Path.Combine(Path.GetDirectoryName(main)!, "conf.d");
        string[] files =
        [
            main, Path.Combine(server.Settings.Data, PostgresDataDirectory.AutoFile),
            .. Directory.Exists(included) ? Directory.GetFiles(included) : [],
        ];
        return string.Join(' ', files.Select(path => File.GetLastWriteTimeUtc(path).Ticks).Order());
    }

    private sealed record Trial(string Files, string Error, long? At);
}
