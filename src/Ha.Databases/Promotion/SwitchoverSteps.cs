using System.Net.NetworkInformation;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Databases.Promotion;

/// <summary>What a primary does around a change of roles: a checkpoint and a hook before a planned demotion, and a hook
/// after a promotion. Call it under the server lock.</summary>
/// <remarks>The hooks run in the background, so that the server is still checked meanwhile.</remarks>
internal sealed class SwitchoverSteps(IDatabaseAdapter adapter)
{
    private static readonly TimeSpan s_hookTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_addressTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private readonly DatabaseServer _server = adapter.Server;
    private readonly InstanceFacts _facts = adapter.Server.Facts;
    private (long MoveAt, Task<string> Result)? _preparation;
    private Task<string>? _after;
    private string _answer = SwitchoverAnswer.Idle;
    private string _warning = "";

    /// <summary>Does the periodic work of a primary. Returns a warning, or empty.</summary>
    public async Task<string> Lead(CancellationToken cancel)
    {
        var hasHook = _server.Parameters.BeforeHook.Length > 0;
        AnswerMove(hasHook ? _facts.Cluster.MoveRequestedAt(_facts.Resource) : null);
        await _facts.PublishSwitchover(hasHook ? _answer : null, cancel);
        if (_after is { IsCompleted: true } ended)
        {
            _after = null;
            _warning = await ended is { Length: > 0 } error ? $"{error}. The cluster repeats it until it succeeds" : "";
            _after = _warning.Length > 0 && _preparation is null ? RunAfterHook(RepairRules.RetryInterval) : null;
        }

        return _warning;
    }

    /// <summary>Prepares the demotion of a healthy primary, unless a move has done so. Nothing can refuse it
    /// now.</summary>
    public async Task BeforeDemotion()
    {
        var preparing = _preparation?.Result ?? Prepare();
        while (!await preparing.EndsWithin(s_pollInterval, _server.Time) && _facts.Cluster.IsActive)
        {
            _server.RestartTimeout?.Invoke();
        }

        if (preparing.IsCompletedSuccessfully && await preparing is { Length: > 0 } error)
        {
            _server.Log($"the demotion continues, although {error}");
        }
    }

    /// <summary>Begins a new role.</summary>
    public void Reset(bool isPromoted)
    {
        (_preparation, _answer, _warning) = (null, SwitchoverAnswer.Idle, "");
        _after = isPromoted ? RunAfterHook(TimeSpan.Zero) : null;
    }

    private void AnswerMove(long? moveAt)
    {
        if (_preparation is not var (at, result))
        {
            _preparation = moveAt is { } requested ? (requested, Prepare()) : null;
        }
        else if (result.IsCompleted && at == moveAt)
        {
            _answer = SwitchoverAnswer.Of(at, result.Result);
        }
        else if (result.IsCompleted)
        {
            // The move has ended without a demotion, so clients that the first hook has paused must continue.
            (_preparation, _after) = (null, RunAfterHook(TimeSpan.Zero));
            _answer = result.Result.Length > 0 ? _answer : SwitchoverAnswer.Idle;
        }
    }

    private async Task<string> Prepare()
    {
        await (_after ?? Task.CompletedTask);

        // A checkpoint on a full disk would crash the server.
        await (_server.Disk().IsFull ? Task.CompletedTask : adapter.FlushBuffers());
        return await Run(CommonParameters.Before, _server.Parameters.BeforeHook);
    }

    private async Task<string> RunAfterHook(TimeSpan delay)
    {
        if (_server.Parameters.AfterHook.Length == 0)
        {
            return "";
        }

        await Task.Delay(delay + s_pollInterval, _server.Time);
        var began = _server.Time.GetTimestamp();
        while (!HasVirtualAddress() && _server.Time.GetElapsedTime(began) < s_addressTimeout)
        {
            await Task.Delay(s_pollInterval, _server.Time);
        }

        return _facts.Record?.Primary != _facts.Cluster.Self ? ""
            : await Run(CommonParameters.After, _server.Parameters.AfterHook);
    }

    // A connection pool that resumes too early fails to connect, and then waits for many seconds.
    private bool HasVirtualAddress() => _facts.Cluster.VirtualAddressesOf(_facts.Resource) is not [_, ..] wanted
        || IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Any(own => wanted.Contains(own.Address));

    private async Task<string> Run(string name, string command)
    {
        if (command.Length == 0)
        {
            return "";
        }

        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["HA_RESOURCE"] = _facts.Resource,
            ["HA_NODE"] = _facts.Cluster.Self,
            ["HA_ADDRESS"] = _facts.Cluster.AddressOf(_facts.Cluster.Self),
        };
        var end = await _server.Account.Run(
            "/bin/sh", ["-c", command], environment, s_hookTimeout, CancellationToken.None);
        var output = $"{end.Output}\n{end.Errors}".Trim().Split('\n')[^1];
        return end switch
        {
            { TimedOut: true } => $"the {name} command did not end within {s_hookTimeout.TotalSeconds:0} s",
            { ExitCode: 0, SpawnError: 0 } => "",
            _ => SafeText.Of($"the {name} command failed: {(output.Length > 0 ? output : $"exit code {end.ExitCode}")}"),
        };
    }
}
