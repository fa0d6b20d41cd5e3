namespace Ha.Databases;

/// <summary>Tries changed parameters at the server's next start; see <see cref="ParameterRules"/>.</summary>
internal sealed partial class DatabaseInstance
{
    // True from a launch with new values until the server responds or returns to the old ones.
    private bool _isTryingParameters;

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

        return server.WithWarnings(_parameters.Warning) with
        {
            HasUntriedSettings = server.HasUntriedSettings || _isTryingParameters,
            RestartReason = _parameters.RestartReason is [_, ..] reason ? reason : server.RestartReason,
        };
    }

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
