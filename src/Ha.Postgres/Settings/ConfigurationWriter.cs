using Ha.Databases.Data;
using Ha.Postgres.Server;
using Ha.Resources.Agents;

namespace Ha.Postgres.Settings;

/// <summary>Puts the <see cref="SharedConfiguration"/> into effect. Nothing stays in a file unless PostgreSQL accepts
/// it, because an invalid file would prevent every promotion and restart.</summary>
internal sealed class ConfigurationWriter(PostgresServer server)
{
    private const string RuleErrorSql = "select error from pg_hba_file_rules where error is not null limit 1";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(30);

    private long _ranAt;
    private long _rulesAt;
    private bool _wasInvalid;
    private PostgresSettings? _ranFor;
    private string _rulesError = "";

    public SettingsWriter Settings { get; } = new(server);

    public string[] Warnings => [Settings.Warning, _rulesError];

    /// <summary>Updates the files of a running server when that is due.</summary>
    public async Task Reconcile(CancellationToken cancel)
    {
        Settings.MarkStarted();
        if (server.Time.GetElapsedTime(_ranAt) < s_interval || server.DiskWarning().Length > 0)
        {
            return;
        }

        _ranAt = server.Time.GetTimestamp();
        await Settings.Reconcile(cancel);
        if (_ranFor == server.Settings && _rulesError.Length > 0
            && server.Time.GetElapsedTime(_rulesAt) < s_retryInterval)
        {
            return;
        }

        (_rulesAt, _ranFor) = (_ranAt, server.Settings);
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
