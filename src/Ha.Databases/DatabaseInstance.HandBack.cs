using Ha.Resources.Agents;

namespace Ha.Databases;

/// <summary>The end of the cluster's control over a server.</summary>
internal sealed partial class DatabaseInstance
{
    private static readonly TimeSpan s_handBackTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Runs <see cref="IDatabaseAdapter.HandBack"/>, and returns an error message or empty.</summary>
    public async Task<string> HandBack()
    {
        using var locked = await _serverLock.Interrupt();
        using var limit = new CancellationTokenSource(s_handBackTimeout, _server.Time);
        string error;
        try
        {
            error = await Adapter.HandBack(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || IsExpected(e))
        {
            error = e.Message;
        }

        return error.Length == 0 ? ""
            : SafeText.Of($"the server of {_facts.Resource} could not be prepared to run without the cluster: {error}");
    }

    /// <summary>Stops the server, and hands it back if its resource has been removed.</summary>
    public async Task<(int Code, string Reason)> StopOrHandBack(TimeSpan limit)
    {
        var result = await Stop(limit);

        // A failed stop would get the node fenced.
        if (result.Code == 0 && _facts is { IsConfigured: false, Cluster.IsActive: true }
            && await HandBack() is [_, ..] error)
        {
            _server.Log(error);
        }

        return result;
    }
}
