using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Cluster;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>One node with the agent, a cluster as it sees it, and a real-time process in memory.</summary>
internal sealed class RouterAgentWorld : IRouterFacts, IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _attributes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _active = new(StringComparer.Ordinal);
    private TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ValueList<string> _order = ["n1", "n2", "n3"];
    private volatile bool _isActive = true;
    private VirtualRouterAgent _agent;

    public RouterAgentWorld(string vipClass, string name = "down_after", string value = "3")
    {
        var all = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["vrid"] = "51", ["interface"] = "eth0", ["addresses"] = "192.0.2.1/24", ["class"] = vipClass, [name] = value,
        };
        Parameters = ValueMap<string>.Of(all);
        _agent = MakeAgent();
    }

    public MemoryRouterProcess Process { get; } = new();

    public ValueMap<string> Parameters { get; }

    public List<string> Taken { get; } = [];

    public volatile string Refusal = "";

    public volatile int Refused;

    public volatile bool IsPromoted;

    public string Self => "n1";

    public bool IsActive => _isActive;

    public bool IsQuorate => _isActive;

    public bool IsFencingEnabled { get; init; } = true;

    public ValueList<string> Nodes => ["n1", "n2", "n3"];

    public ValueList<string> OrderOf(string resource) => _order;

    public bool IsActiveHere(string resource)
    {
        lock (_gate)
        {
            return _active.Contains(resource);
        }
    }

    public bool AwaitsProbeHere(string resource) => IsProbing;

    public bool IsProbing { get; set; }

    public bool IsConfigured(string resource) => !IsRemoved;

    public bool IsRemoved { get; set; }

    public bool IsPromotedHere(string resource) => IsPromoted;

    public string? Attribute(string node, string name)
    {
        lock (_gate)
        {
            return node == Self ? _attributes.GetValueOrDefault(name) : null;
        }
    }

    public string? Attribute(string name) => Attribute(Self, name);

    public Task<string> SetAttribute(string name, string? value, CancellationToken cancel)
    {
        Change(() =>
        {
            if (value is null)
            {
                _attributes.Remove(name);
            }
            else
            {
                _attributes[name] = value;
            }
        });
        return Task.FromResult("");
    }

    public Task<string> TakeRole(string resource, string reason, CancellationToken cancel)
    {
        if (Refusal.Length > 0)
        {
            Refused++;
            return Task.FromResult(Refusal);
        }

        Change(() =>
        {
            IsPromoted = true;
            Taken.Add(reason);
        });
        return Task.FromResult("");
    }

    public Task NextChange(CancellationToken cancel)
    {
        lock (_gate)
        {
            return _moved.Task.WaitAsync(cancel);
        }
    }

    public void Lose() => Change(() => _isActive = false);

    public void Win() => Change(() => _isActive = true);

    public void SetOrder(params string[] nodes) => Change(() => _order = nodes.ToValueList());

    public void SetActive(string resource, bool isActive) =>
        Change(() => _ = isActive ? _active.Add(resource) : _active.Remove(resource));

    public void RestartProgram()
    {
        _agent.Dispose();
        _agent = MakeAgent();
    }

    public Task<AgentResult> Run(
        string action, long intendedAt = 0, bool recurring = false, int expected = 0) => _agent.Run(
        new AgentRequest
        {
            Agent = new AgentName("ha", null, "virtual-router"),
            ResourceId = "r",
            Action = action,
            Interval = recurring ? TimeSpan.FromSeconds(1) : TimeSpan.Zero,
            Timeout = TimeSpan.FromSeconds(20),
            Parameters = Parameters,
            Node = Self,
            IntendedAt = intendedAt,
            Expected = expected,
        },
        CancellationToken.None);

    public Task Until(string what, Func<bool> isSo) => Eventually.TrueAsync(() => Task.FromResult(isSo()), what);

    public void Dispose() => _agent.Dispose();

    private VirtualRouterAgent MakeAgent() => new(this, _ => Process, TimeProvider.System, _ => { });

    private void Change(Action change)
    {
        TaskCompletionSource before;
        lock (_gate)
        {
            change();
            (before, _moved) = (_moved, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        before.TrySetResult();
    }
}
