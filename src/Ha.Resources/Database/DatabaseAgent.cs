using System.Diagnostics.CodeAnalysis;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Resources.Database;

/// <summary>One resource of a database on this host, as the policy engine orders it about.</summary>
internal interface IDatabaseInstance : IDisposable
{
    /// <summary>Starts the server, to follow.</summary>
    Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel);

    /// <summary>Ends it.</summary>
    Task<(int Code, string Reason)> Stop(TimeSpan limit);

    /// <summary>Makes it primary.</summary>
    Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel);

    /// <summary>Makes it follow again.</summary>
    Task<(int Code, string Reason)> Demote(TimeSpan limit);

    /// <summary>How it is.</summary>
    Task<(int Code, string Reason)> Monitor(CancellationToken cancel);

    /// <summary>What this host lacks for it; empty for nothing.</summary>
    Task<string> Missing(CancellationToken cancel);
}

/// <summary>An agent of databases with one primary: finds the instance that an operation is for, and has it act.
/// </summary>
/// <typeparam name="TSettings">Its parameters, read.</typeparam>
/// <typeparam name="TInstance">Its instances.</typeparam>
/// <param name="facts">What it sees of the cluster.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Where it tells what it does.</param>
/// <param name="type">Its name without the class.</param>
internal abstract class DatabaseAgent<TSettings, TInstance>(
    IClusterFacts facts, TimeProvider time, Action<string> log, string type) : IResourceAgents, IDisposable
    where TSettings : class
    where TInstance : class, IDatabaseInstance
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TInstance> _instances = new(StringComparer.Ordinal);

    /// <summary>Told the resource whose server ended, so that nobody waits for the next monitor.</summary>
    public Action<string>? ServerEnded { get; init; }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        var (code, reason) = await Act(request, cancel).ConfigureAwait(false);
        return new AgentResult(
            code == OcfExit.NotInstalled ? OperationStatus.NotInstalled : OperationStatus.Done, code,
            SafeText.Of(reason), time.GetElapsedTime(began));
    }

    /// <summary>Stops watching. The servers go on, and are found again.</summary>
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

    /// <summary>Reads the parameters; null, with the reason, where they are wrong.</summary>
    protected abstract (TSettings? Settings, string Error) Read(ValueMap<string> parameters);

    /// <summary>The server's account.</summary>
    protected abstract string UserOf(TSettings settings);

    /// <summary>The account that an instance works with.</summary>
    protected abstract ServerAccount AccountOf(TInstance instance);

    /// <summary>Gives an instance new settings.</summary>
    /// <returns>False where they are about other data.</returns>
    protected abstract bool TryTake(TInstance instance, TSettings settings);

    /// <summary>Makes an instance.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="account">The server's account.</param>
    /// <param name="own">What the resource's instances tell each other.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="tell">Where the instance tells what it does.</param>
    /// <param name="ended">Told when the server's process ended.</param>
    protected abstract TInstance Make(
        TSettings settings, ServerAccount account, InstanceFacts own, TimeProvider clock, Action<string> tell,
        Action ended);

    /// <summary>What may go wrong with a server.</summary>
    protected abstract bool IsExpected(Exception failure);

    private async Task<(int Code, string Reason)> Act(AgentRequest request, CancellationToken cancel)
    {
        if (request.Action is "notify")
        {
            return (OcfExit.Ok, "");
        }

        var (settings, error) = Read(request.Parameters);
        if (settings is null)
        {
            return (OcfExit.Misconfigured, error);
        }

        if (!TryFind(request.ResourceId.Split(':')[0], settings, request.Action == "monitor", out var instance, out var missing))
        {
            return (OcfExit.NotInstalled, missing);
        }

        try
        {
            return request.Action switch
            {
                "start" => await instance.Start(request.Timeout, cancel).ConfigureAwait(false),
                "stop" => await instance.Stop(request.Timeout).ConfigureAwait(false),
                "promote" => await instance.Promote(request.Timeout, cancel).ConfigureAwait(false),
                "demote" => await instance.Demote(request.Timeout).ConfigureAwait(false),
                "monitor" => await instance.Monitor(cancel).ConfigureAwait(false),
                "validate-all" => await instance.Missing(cancel).ConfigureAwait(false) is { Length: > 0 } absent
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

            // To look an account up reads a file, and monitors come often.
            (var account, missing) = isOften && known is not null && AccountOf(known) is var seen
                && seen.Name == UserOf(settings) ? (seen, "") : ServerAccount.Find(UserOf(settings));
            instance = null;
            if (account is null)
            {
                return false;
            }

            if (known is not null && AccountOf(known) == account && TryTake(known, settings))
            {
                instance = known;
                return true;
            }

            known?.Dispose();
            _instances[id] = instance = Make(
                settings, account, new InstanceFacts(facts, id, type), time, text => log($"{id}: {text}"),
                () => ServerEnded?.Invoke(id));
            return true;
        }
    }
}
