using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Metadata;

namespace Ha.Databases;

/// <summary>The base class of agents for single-primary databases. It keeps one instance per resource and dispatches
/// each operation to it.</summary>
/// <typeparam name="TSettings">The parsed resource parameters.</typeparam>
/// <typeparam name="TAdapter">The adapter for this kind of database.</typeparam>
/// <param name="metadata">The agent's metadata.</param>
/// <param name="timing">The parameters that a running server cannot take.</param>
internal abstract class DatabaseAgent<TSettings, TAdapter>(
    IClusterFacts facts, TimeProvider time, Action<string> log, AgentMetadata metadata, ParameterTiming timing)
    : IResourceAgents, IServerAgents, IDisposable
    where TSettings : class
    where TAdapter : class, IDatabaseAdapter
{
    private readonly ValueList<string>? _restartParameters = ReloadSupport.RestartParametersOf(metadata);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, DatabaseInstance> _instances = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ParameterChanges> _parameters = new(StringComparer.Ordinal);

    /// <summary>Called with a resource's ID when its server process exits, so that a monitor runs
    /// immediately.</summary>
    public Action<string>? ServerEnded { get; init; }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        var result = await Dispatch(request, cancel);
        return result with
        {
            Took = time.GetElapsedTime(began),
            RestartParameters = ReloadSupport.LeavesRunning(request, result.ExitCode) ? _restartParameters : null,
        };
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

    /// <summary>Parses the resource's parameters. The settings are null if the agent cannot use them.</summary>
    protected abstract (TSettings? Settings, ValueList<ParameterError> Errors) Read(ValueMap<string> parameters);

    /// <summary>Returns the name of the account that the server runs as.</summary>
    protected abstract string UserOf(TSettings settings);

    /// <summary>Applies new settings to an existing adapter.</summary>
    /// <returns>False if they name a different data directory, which requires a new adapter.</returns>
    protected abstract bool TryUpdateSettings(TAdapter adapter, TSettings settings);

    /// <summary>Creates the adapter for a resource.</summary>
    protected abstract TAdapter CreateAdapter(TSettings settings, ServerContext context);

    /// <summary>Carries out an operation.</summary>
    protected virtual async Task<(int Code, string Reason)> Operate(
        DatabaseInstance instance, AgentRequest request, CancellationToken cancel) =>
        request.Action switch
        {
            OperationName.Start => await instance.Start(request.Timeout, cancel),
            OperationName.Stop => await instance.StopOrHandBack(request.Timeout),
            OperationName.Promote => await instance.Promote(request.Timeout, cancel),
            OperationName.Demote => await instance.Demote(request.Timeout),
            OperationName.Monitor => await instance.Monitor(request.Interval == TimeSpan.Zero, cancel),

            OperationName.ReloadAgent => await Reload(instance, cancel),
            "validate-all" => await instance.Adapter.CheckInstalled(cancel) is { Length: > 0 } absent
                ? (OcfExit.NotInstalled, absent) : (OcfExit.Ok, ""),
            _ => (OcfExit.Unimplemented, $"{metadata.Agent} does not support the action {SafeText.Of(request.Action)}"),
        };

    private async Task<AgentResult> Dispatch(AgentRequest request, CancellationToken cancel)
    {
        if (request.Action is OperationName.Notify)
        {
            return ResultOf((OcfExit.Ok, ""));
        }

        var id = InstanceId.ResourceOf(request.ResourceId);
        var parameters = ParametersOf(id);
        if (request.Action == OperationName.ReloadAgent && Known(id) is { UsesParameters: true }
            && await parameters.Change(request.Parameters, IsSame, cancel) is [_, ..] unrecorded)
        {
            return ResultOf((OcfExit.Failed, unrecorded));
        }

        parameters.Wanted = request.Parameters;
        var (settings, errors) = Read(parameters.InEffect);
        if (settings is null)
        {
            return await StopKnown(request) ?? AgentResult.Rejected(errors);
        }

        if (!TryFind(id, settings, request.Action == OperationName.Monitor, out var instance, out var missing))
        {
            return await StopKnown(request) ?? ResultOf((OcfExit.NotInstalled, missing)) with { WasRun = false };
        }

        try
        {
            instance.Adapter.Server.Parameters = CommonParameters.Read(request.Parameters);
            instance.Adapter.Server.RestartTimeout = request.RestartTimeout;
            instance.Adapter.Server.IsHandedOver = request.Meta.ContainsKey(AgentRequest.PreviousAgent);
            return ResultOf(await Operate(instance, request, cancel));
        }
        catch (Exception e) when (instance.IsExpected(e))
        {
            return ResultOf((OcfExit.Failed, e.Message));
        }
    }

    // A server with earlier parameters may still be running. If none is known, the StartRecord decides.
    private async Task<AgentResult?> StopKnown(AgentRequest request) =>
        request.Action == OperationName.Stop && Known(InstanceId.ResourceOf(request.ResourceId)) is { } known
            ? ResultOf(await known.Stop(request.Timeout)) : null;

    private static AgentResult ResultOf((int Code, string Reason) outcome) => new(
        outcome.Code == OcfExit.NotInstalled ? OperationStatus.NotInstalled : OperationStatus.Done, outcome.Code,
        SafeText.Of(outcome.Reason), TimeSpan.Zero);

    // TryFind has already passed the new settings to the adapter.
    private static async Task<(int Code, string Reason)> Reload(DatabaseInstance instance, CancellationToken cancel)
    {
        await instance.CheckParameters(cancel);
        return (OcfExit.Ok, "");
    }

    /// <inheritdoc/>
    public bool Kill(string resource) => Known(InstanceId.ResourceOf(resource))?.Kill() == true;

    /// <inheritdoc/>
    public Task<string[]> HandBack()
    {
        lock (_gate)
        {
            return Task.WhenAll(_instances.Values.Where(one => one.Adapter.Server.Facts.IsConfigured)
                .Select(one => Task.Run(one.HandBack)));
        }
    }

    private DatabaseInstance? Known(string id)
    {
        lock (_gate)
        {
            return _instances.GetValueOrDefault(id);
        }
    }

    private bool IsSame(ValueMap<string> one, ValueMap<string> other) =>
        Equals(Read(one).Settings, Read(other).Settings);

    private ParameterChanges ParametersOf(string id) => _parameters.GetOrAdd(id, _ => new ParameterChanges(
        new InstanceFacts(facts, id, metadata.Agent.Type), time, timing,
        values =>
        {
            if (Read(values).Settings is { } settings && Known(id) is { } instance)
            {
                TryUpdateSettings((TAdapter)instance.Adapter, settings);
            }
        }));

    private bool TryFind(
        string id, TSettings settings, bool isOften, [NotNullWhen(true)] out DatabaseInstance? instance,
        out string missing)
    {
        lock (_gate)
        {
            var known = _instances.GetValueOrDefault(id);

            // Monitors reuse the cached account, because they run often and a lookup reads /etc/passwd.
            (var account, missing) = isOften && known is not null && known.Adapter.Server.Account is var seen
                && seen.Name == UserOf(settings) ? (seen, "") : ServerAccount.Find(UserOf(settings));
            instance = null;
            if (account is null)
            {
                return false;
            }

            if (known is not null && known.Adapter.Server.Account == account
                && TryUpdateSettings((TAdapter)known.Adapter, settings))
            {
                instance = known;
                return true;
            }

            known?.Dispose();
            var context = new ServerContext(
                account, new InstanceFacts(facts, id, metadata.Agent.Type), time, text => log($"{id}: {text}"));
            _instances[id] = instance = new DatabaseInstance(
                CreateAdapter(settings, context), ParametersOf(id), () => ServerEnded?.Invoke(id));
            return true;
        }
    }
}
