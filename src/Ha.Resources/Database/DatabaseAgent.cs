using System.Diagnostics.CodeAnalysis;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Resources.Database;

/// <summary>One database resource on this host. Its methods implement the resource actions, and return an OCF exit code
/// and an exit reason.</summary>
internal interface IDatabaseInstance : IDisposable
{
    /// <summary>Starts the server as a replica.</summary>
    Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel);

    /// <summary>Stops the server.</summary>
    Task<(int Code, string Reason)> Stop(TimeSpan limit);

    /// <summary>Promotes the server to primary.</summary>
    Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel);

    /// <summary>Demotes the server to a replica.</summary>
    Task<(int Code, string Reason)> Demote(TimeSpan limit);

    /// <summary>Returns the server's current state.</summary>
    Task<(int Code, string Reason)> Monitor(CancellationToken cancel);

    /// <summary>Returns an error message if the required software is missing or unusable on this host, otherwise
    /// empty.</summary>
    Task<string> CheckInstalled(CancellationToken cancel);
}

/// <summary>The base class of agents for single-primary databases. It keeps one instance per resource and dispatches
/// each operation to it.</summary>
/// <typeparam name="TSettings">The parsed resource parameters.</typeparam>
/// <typeparam name="TInstance">The per-resource instance.</typeparam>
/// <param name="type">The agent's name without its class.</param>
internal abstract class DatabaseAgent<TSettings, TInstance>(
    IClusterFacts facts, TimeProvider time, Action<string> log, string type) : IResourceAgents, IDisposable
    where TSettings : class
    where TInstance : class, IDatabaseInstance
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TInstance> _instances = new(StringComparer.Ordinal);

    /// <summary>Called with a resource's ID when its server process exits, so that a monitor runs
    /// immediately.</summary>
    public Action<string>? ServerEnded { get; init; }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        var (code, reason) = await Dispatch(request, cancel);
        return new AgentResult(
            code == OcfExit.NotInstalled ? OperationStatus.NotInstalled : OperationStatus.Done, code,
            SafeText.Of(reason), time.GetElapsedTime(began));
    }

    /// <summary>Stops all reconcile loops. The servers keep running, and the next daemon process adopts them.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var instance in _instances.Values)
            {
                instance.Dispose();
            }

            _instances.Clear();
        }
    }

    /// <summary>Parses the resource's parameters. Returns null and an error message if they are invalid.</summary>
    protected abstract (TSettings? Settings, string Error) Read(ValueMap<string> parameters);

    /// <summary>Returns the name of the account that the server runs as.</summary>
    protected abstract string UserOf(TSettings settings);

    /// <summary>Returns the account that an existing instance uses.</summary>
    protected abstract ServerAccount AccountOf(TInstance instance);

    /// <summary>Applies new settings to an existing instance.</summary>
    /// <returns>False if they name a different data directory, which requires a new instance.</returns>
    protected abstract bool TryUpdateSettings(TInstance instance, TSettings settings);

    /// <summary>Creates the instance for a resource.</summary>
    /// <param name="own">The resource's node attributes and sync record.</param>
    /// <param name="writeLog">Writes a message to the daemon's log.</param>
    /// <param name="ended">Called when the server process exits.</param>
    protected abstract TInstance CreateInstance(
        TSettings settings, ServerAccount account, InstanceFacts own, TimeProvider clock, Action<string> writeLog,
        Action ended);

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    protected abstract bool IsExpected(Exception failure);

    private async Task<(int Code, string Reason)> Dispatch(AgentRequest request, CancellationToken cancel)
    {
        if (request.Action is OperationName.Notify)
        {
            return (OcfExit.Ok, "");
        }

        var (settings, error) = Read(request.Parameters);
        if (settings is null)
        {
            return (OcfExit.Misconfigured, error);
        }

        if (!TryFind(InstanceId.ResourceOf(request.ResourceId), settings, request.Action == OperationName.Monitor,
            out var instance, out var missing))
        {
            return (OcfExit.NotInstalled, missing);
        }

        try
        {
            return request.Action switch
            {
                OperationName.Start => await instance.Start(request.Timeout, cancel),
                OperationName.Stop => await instance.Stop(request.Timeout),
                OperationName.Promote => await instance.Promote(request.Timeout, cancel),
                OperationName.Demote => await instance.Demote(request.Timeout),
                OperationName.Monitor => await instance.Monitor(cancel),
                "validate-all" => await instance.CheckInstalled(cancel) is { Length: > 0 } absent
                    ? (OcfExit.NotInstalled, absent) : (OcfExit.Ok, ""),
                _ => (OcfExit.Unimplemented, $"ha:{type} has no action {SafeText.Of(request.Action)}"),
            };
        }
        catch (Exception e) when (IsExpected(e) || e is UnauthorizedAccessException)
        {
            return (OcfExit.Failed, e.Message);
        }
    }

    private bool TryFind(
        string id, TSettings settings, bool isOften, [NotNullWhen(true)] out TInstance? instance, out string missing)
    {
        lock (_gate)
        {
            var known = _instances.GetValueOrDefault(id);

            // Monitors reuse the cached account, because they run often and a lookup reads /etc/passwd.
            (var account, missing) = isOften && known is not null && AccountOf(known) is var seen
                && seen.Name == UserOf(settings) ? (seen, "") : ServerAccount.Find(UserOf(settings));
            instance = null;
            if (account is null)
            {
                return false;
            }

            if (known is not null && AccountOf(known) == account && TryUpdateSettings(known, settings))
            {
                instance = known;
                return true;
            }

            known?.Dispose();
            _instances[id] = instance = CreateInstance(
                settings, account, new InstanceFacts(facts, id, type), time, text => log($"{id}: {text}"),
                () => ServerEnded?.Invoke(id));
            return true;
        }
    }
}
