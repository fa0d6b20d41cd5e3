using Ha.InformationBase.Model;

namespace Ha.Resources.Agents;

/// <summary>The agent and the parameters that a resource runs with on this host.</summary>
/// <param name="Agent">The agent that started the resource, or found it running.</param>
/// <param name="Parameters">The agent's parameters. Secrets appear only as references.</param>
/// <param name="Digest">The digest by which the scheduler recognizes these parameters; null if there is none.</param>
public sealed record StartedDefinition(AgentName Agent, ValueMap<string> Parameters, string? Digest)
{
    /// <summary>The meta attributes that describe the resource, such as those of its clone.</summary>
    public ValueMap<string> Meta { get; init; }

    /// <summary>The timeout of the operation that set this definition.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>True if the last start or probe with this definition succeeded.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>True if another host is migrating the resource here, and no agent on this host has seen it.</summary>
    public bool IsArriving { get; init; }
}

/// <summary>The definitions of the resources that may be running on this host, by resource or clone instance.</summary>
/// <remarks>The CIB cannot supply them. A daemon restart or a cleanup deletes the operation history, and a rule can
/// change a parameter although the configuration stays the same.</remarks>
public class StartedDefinitions
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, StartedDefinition> _byResource = new(StringComparer.Ordinal);

    /// <summary>True if an earlier daemon has recorded definitions since the host booted.</summary>
    public bool WasKept { get; protected init; }

    /// <summary>Returns all definitions, sorted by resource.</summary>
    public List<KeyValuePair<string, StartedDefinition>> All()
    {
        lock (_gate)
        {
            return [.. _byResource];
        }
    }

    /// <summary>Returns a resource's definition, or null if the resource is not known to run here.</summary>
    public StartedDefinition? Find(string resource)
    {
        lock (_gate)
        {
            return _byResource.GetValueOrDefault(resource);
        }
    }

    /// <summary>Sets a resource's definition, or removes it if the value is null. Does not block.</summary>
    public void Set(string resource, StartedDefinition? definition)
    {
        if (Replace(resource, definition))
        {
            OnChanged(resource);
        }
    }

    /// <summary>Returns once the next daemon process can read all changes so far. Call this before an agent
    /// runs.</summary>
    public virtual void Flush()
    {
    }

    /// <summary>Called after a resource's definition has changed. Must not block.</summary>
    protected virtual void OnChanged(string resource)
    {
    }

    /// <summary>Changes a definition without calling <see cref="OnChanged"/>. Returns false if it was the
    /// same.</summary>
    protected bool Replace(string resource, StartedDefinition? definition)
    {
        lock (_gate)
        {
            var isChanged = _byResource.GetValueOrDefault(resource) != definition;
            _byResource.Remove(resource);
            if (definition is not null)
            {
                _byResource.Add(resource, definition);
            }

            return isChanged;
        }
    }
}
