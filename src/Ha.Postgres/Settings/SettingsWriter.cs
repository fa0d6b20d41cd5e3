using System.Security.Cryptography;
using System.Text;
using Ha.Databases;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres.Settings;

/// <summary>Writes the resource parameter <c>settings</c> to postgresql.auto.conf when <see cref="ChangeRules"/> allow
/// it, and takes it back if the server fails with it.</summary>
/// <remarks>From a change until the next start, the file <c>ha-started.conf</c> has the shared settings with which the
/// server last started. It is a stored format.</remarks>
internal sealed class SettingsWriter(PostgresServer server)
{
    public const string StartedFile = "ha-started.conf";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(30);

    private readonly SettingsTrial _trial = new(server);
    private readonly StallTimer _pending = new(server.Time);
    private (string Version, string Error, long At)? _validated;

    // Settings that have broken this server. They are tried again only by the next daemon.
    private ChangeResult? _failed;

    // The settings before a reload whose effect has not been checked yet.
    private ValueMap<string>? _beforeReload;
    private bool _isStarting;
    private bool _isFallingBack;
    private bool _hasSettings;

    /// <summary>Why the parameter is not in effect, or would prevent a start; empty if neither is so.</summary>
    public string Warning { get; private set; } = "";

    /// <summary>See <see cref="ServerView.HasUntriedSettings"/>.</summary>
    public bool HasUntriedSettings => _isStarting && !_isFallingBack
        && server.Account.Impersonate(() => File.Exists(StartedPath));

    private ValueMap<string> Wanted => server.Settings.Shared.Values;

    private string Version =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(SharedConfiguration.TextOf(Wanted))), 0, 6);

    private string StartedPath => Path.Combine(server.Settings.Data, StartedFile);

    private bool IsWritten => server.DataDirectory.Settings is var file
        && ServerConfiguration.HasSettings(file, SharedConfiguration.Changes(file, Wanted));

    /// <summary>Begins a new role. If the server did not start with its last settings either, the new ones were not
    /// the cause.</summary>
    public void Reset() => (_failed, _isFallingBack) = (_isFallingBack ? null : _failed, false);

    /// <summary>Updates the file of a server that is about to start as a replica, which need not wait its
    /// turn.</summary>
    public async Task BeforeLaunch(CancellationToken cancel)
    {
        server.Archive.KeepFromRecycling();
        (_isStarting, _beforeReload) = (true, null);
        if (server.Settings.Shared.Error.Length == 0 && !IsWritten && server.DiskWarning().Length == 0
            && (await OwnRejection(cancel)).Length == 0 && ChangeRules.WhyStopped(View(), Version).Length == 0)
        {
            Write();
        }
    }

    /// <summary>Records that the server responds, and so has started with the settings in its file.</summary>
    public void MarkStarted()
    {
        if (_isStarting)
        {
            (_isStarting, _isFallingBack) = (false, false);
            server.Account.Impersonate(() => File.Delete(StartedPath));
        }
    }

    /// <summary>See <see cref="IDatabaseAdapter.FallBack"/>.</summary>
    public void FallBack(string cause)
    {
        (_failed, _isFallingBack) = (new ChangeResult(Version, SafeText.Of(cause)), true);
        Set(SharedConfiguration.In(server.DataDirectory.ReadText(StartedFile)));
    }

    /// <summary>Does the next step for a running server. A reload must have taken effect by the next call.</summary>
    public async Task Reconcile(CancellationToken cancel)
    {
        server.Archive.KeepFromRecycling();
        await CheckReload();
        var (result, warning) = server.Settings.Shared.Error is [_, ..] invalid ? (null, invalid) : await Apply(cancel);
        Warning = warning;

        // A cluster that has never had shared settings publishes nothing.
        _hasSettings |= !Wanted.IsEmpty;
        await server.Facts.Publish(DatabaseNames.Change, _hasSettings ? result?.Text : null, cancel);
    }

    private async Task<(ChangeResult? Result, string Warning)> Apply(CancellationToken cancel)
    {
        var (version, isWritten) = (Version, IsWritten);
        var waited = _pending.Add(!isWritten, (uint)version.GetHashCode(StringComparison.Ordinal));
        if (!(isWritten && Wanted.IsEmpty) && await OwnRejection(cancel) is [_, ..] rejection)
        {
            var effect = isWritten ? "prevents the next start" : "is not in effect";
            var retry = _failed?.Version == version ? ", or correct this host and restart its ha daemon" : "";
            return (new(version, rejection), $"the resource parameter settings {effect} ({rejection}). Correct it{retry}");
        }

        if (isWritten)
        {
            return (new(version), "");
        }

        var cluster = View();
        if (ChangeRules.WhyStopped(cluster, version) is [_, ..] stopped)
        {
            return (null, $"the resource parameter settings is not in effect, because {stopped}");
        }

        if (ChangeRules.IsDue(cluster, version, waited))
        {
            _beforeReload = SharedConfiguration.In(server.DataDirectory.Settings);
            Write();
        }

        return (null, "");
    }

    private async Task<string> OwnRejection(CancellationToken cancel)
    {
        var version = Version;
        if (_failed?.Version == version)
        {
            return _failed.Rejection;
        }

        // A missing file or library may have been installed meanwhile.
        if (_validated is not { } last || last.Version != version
            || (last.Error.Length > 0 && server.Time.GetElapsedTime(last.At) > s_retryInterval))
        {
            _validated = last = (version, await _trial.Validate(Wanted, cancel), server.Time.GetTimestamp());
        }

        return last.Error;
    }

    // A setting can be valid and still end each new session, which the agent's open one would not show.
    private async Task CheckReload()
    {
        if (_beforeReload is not { } before)
        {
            return;
        }

        _beforeReload = null;
        try
        {
            using var session = await PostgresSession.Open(server.Settings, server.Account, "ha:postgresql login check");
        }
        catch (PostgresException e) when (!e.IsTransient && e.SqlState is not ['2', '8', ..] && IsWritten)
        {
            _failed = new ChangeResult(Version, SafeText.Of($"new connections fail: {e.MessageText}"));
            Set(before);
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            // The check of new connections reports other causes.
        }
    }

    private void Write()
    {
        if (!server.Account.Impersonate(() => File.Exists(StartedPath)))
        {
            var current = SharedConfiguration.In(server.DataDirectory.Settings);
            server.DataDirectory.Write(StartedFile, SharedConfiguration.TextOf(current));
        }

        _hasSettings = true;
        Set(Wanted);
    }

    private void Set(ValueMap<string> values) =>
        server.Configure(SharedConfiguration.Changes(server.DataDirectory.Settings, values));

    private ClusterView View() => server.Facts.View(null);
}
