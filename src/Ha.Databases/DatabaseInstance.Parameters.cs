using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;

namespace Ha.Databases;

/// <summary>Tries changed parameters with a login, or at the server's next start; see <see cref="ParameterRules"/>.</summary>
internal sealed partial class DatabaseInstance
{
    private static readonly TimeSpan s_loginInterval = TimeSpan.FromSeconds(5);

    // True from a launch with new values until the server responds or returns to the old ones.
    private bool _isTryingParameters;

    private PeriodicCheck<(ValueMap<string> Tried, string Failure)> LoginTrial =>
        field ??= new(_server.Time, s_loginInterval, ([], ""), IsExpected);

    /// <summary>True if a server runs with the present parameters, or is about to. One that has never come up with
    /// them, as in a mistyped data directory, must get their correction at once.</summary>
    public bool UsesParameters =>
        Role != ServerRole.Stopped && (_state.WasUp || _isRepairing || _server.Process.IsAlive());

    /// <summary>Rejects new values at once if they name a program or a file that this host lacks.</summary>
    public async Task CheckParameters(CancellationToken cancel)
    {
        if (_parameters.HasUntried
            && (Adapter.CheckFiles() is [_, ..] file ? file : await Adapter.CheckInstalled(cancel)) is [_, ..] missing)
        {
            await _parameters.Reject(missing, cancel);
        }
    }

    private Task<string> LaunchWithParameters(CancellationToken cancel)
    {
        _parameters.Refresh();
        _isTryingParameters = _parameters.HasUntried;
        return Adapter.Launch(cancel);
    }

    private async Task<ServerView> WithParameters(ServerView server, CancellationToken cancel)
    {
        if (_isTryingParameters && server.Phase == ServerPhase.Up)
        {
            _isTryingParameters = false;
            await _parameters.Accept(cancel);
        }

        await TryNewLogin(cancel);
        return server.WithWarnings(_parameters.Warning) with
        {
            HasUntriedSettings = server.HasUntriedSettings || _isTryingParameters,
            RestartReason = _parameters.RestartReason is [_, ..] reason ? reason : server.RestartReason,
        };
    }

    private async Task TryNewLogin(CancellationToken cancel)
    {
        if (_parameters.NewLogin is not { IsEmpty: false } values)
        {
            LoginTrial.Reset();
            return;
        }

        // Before the first promotion, there is no connection to lose.
        var (tried, failure) = _facts.Record is null ? (values, "")
            : ParameterRules.LoginTarget(View()) is not { } node ? ([], "")
            : LoginTrial.Poll(() => TestLogin(node, values));
        if (tried == values)
        {
            await _parameters.FinishLogin(tried, failure, cancel);
        }
    }

    // A server that cannot be reached says nothing about the login.
    private async Task<(ValueMap<string> Tried, string Failure)> TestLogin(string node, ValueMap<string> values) =>
        await Adapter.TestLogin(_facts.Cluster.AddressOf(node), values) switch
        {
            null => (values, ""),
            { IsRefused: true } refusal => (values, $"{node} {refusal.Text}"),
            _ => ([], ""),
        };

    // If the server does not start with the earlier parameters either, its settings are next.
    private async Task FallBack(string cause, CancellationToken cancel)
    {
        if (!_isTryingParameters)
        {
            Adapter.FallBack(cause);
            return;
        }

        _isTryingParameters = false;
        await _parameters.Reject(cause, cancel);
    }
}
