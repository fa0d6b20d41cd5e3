using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests;

/// <summary>A cluster on which an administrator changes running resources, uses maintenance mode, and restarts daemons
/// and hosts. A resource may stop only if a step has given a reason, no instance may be forgotten, and the idle
/// cluster must run exactly what is configured.</summary>
/// <remarks>The resources are a guest that migrates and reloads (vm), a group (g, of fs and app), a promotable clone
/// (ms, of db), and a service whose parameter follows a time rule (web). In some seeds, g depends on the promoted
/// instance.</remarks>
internal sealed class OperatorRun : IDisposable
{
    private readonly SortedDictionary<string, Wanted> _wanted = new(StringComparer.Ordinal)
    {
        ["vm"] = new("reloading"), ["fs"] = new("plain"), ["app"] = new("plain"), ["db"] = new("reloading"),
        ["web"] = new("plain"),
    };

    // The resources that may stop or be demoted until the cluster is next idle and fully managed.
    private readonly HashSet<string> _excused = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _paused = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _stopped = new(StringComparer.Ordinal);
    private readonly bool _notifies;
    private readonly bool _hasDependency;
    private bool _isWebCloned;
    private bool _mayFence;
    private string? _drained;
    private long? _ruleAt;
    private int _serial;

    public OperatorRun(int seed = 1)
    {
        Scene = new Scene(3, isEmbedded: seed % 2 == 0, seed: seed);
        (_notifies, _hasDependency) = (seed % 3 == 0, seed % 5 > 2);
        Cluster.AddChecker(new StopChecker(this));
        Apply();
        Settle();
    }

    public Scene Scene { get; }

    /// <summary>The steps so far.</summary>
    public List<string> Steps { get; } = [];

    /// <summary>The agent calls that changed something, as "action resource".</summary>
    public List<string> Calls { get; } = [];

    private SimulatedCluster Cluster => Scene.Cluster;

    public void Dispose() => Scene.Dispose();

    /// <summary>Carries out steps that are separated by commas. A resource in place of a node means its node.</summary>
    public void Do(string steps)
    {
        foreach (var step in steps.Split(", "))
        {
            Steps.Add(step);
            Cluster.Record("", step);
            Scene.Until(() => Cluster.Hosts.Any(host => host.View is { IsActive: true }));
            Do(step.Split(' '));
        }
    }

    /// <summary>Ends maintenance mode, and checks the idle cluster.</summary>
    public void Finish()
    {
        _paused.ToList().ForEach(name => Do($"resume {name}"));
        Scene.Until(() => Cluster.Hosts.Any(host => host.View is { IsActive: true }) && !(Scene.Now <= _ruleAt));
        Do("settle");
        var count = Calls.Count;
        Scene.Stays(() => Calls.Count == count, 30);
    }

    private static string TopOf(string id) => id switch { "fs" or "app" => "g", "db" => "ms", _ => id };

    private static string[] PartsOf(string top) => top switch { "g" => ["fs", "app"], "ms" => ["db"], _ => [top] };

    private void Do(string[] words)
    {
        switch (words)
        {
            case ["settle"]:
                Settle();
                break;
            case ["wait", var milliseconds]:
                Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(int.Parse(milliseconds, null)));
                break;
            case ["pause" or "resume", var name] when Exists(name):
                Pause(name, words[0] == "pause");
                break;
            case ["bounce", var name] when Exists(name):
                _excused.UnionWith(PartsOf(name));
                Commit(new CibChange.SetMeta(name, RestartRequests.Attribute, "true", ""));
                break;
            case ["shutdown" or "reset", var node]:
                Reboot(NodeOf(node), isClean: words[0] == "shutdown");
                break;
            case ["carry"] when _paused.Count == 0:
                CarryGuest();
                break;
            case ["clone"]:
                _isWebCloned = !_isWebCloned;
                _excused.Add("web");
                Apply();
                break;
            case ["stop" or "start", var name] when Exists(name):
                _ = words[0] == "stop" ? _stopped.Add(name) : _stopped.Remove(name);
                _excused.UnionWith(words[0] == "stop" ? PartsOf(name) : []);
                Commit(new CibChange.SetMeta(name, "target-role", words[0] == "stop" ? "Stopped" : null, ""));
                break;
            case ["move", var name] when Exists(name):
                Move(name);
                break;
            case ["cleanup", var name] when Exists(name):
                Commit(new CibChange.Cleanup(name, null, ""));
                break;
            case ["drain", var node]:
                Drain(NodeOf(node));
                break;
            case ["restart" or "kill", var node]:
                Restart(NodeOf(node), isKilled: words[0] == "kill");
                break;
            case ["upgrade", var node]:
                Cluster[NodeOf(node)].Truth.Definitions = new StartedDefinitions();
                Restart(NodeOf(node), isKilled: true);
                break;
            case ["switchover"] when _paused.Contains("all"):
                SwitchOver();
                break;
            case ["identity" or "level" or "agent" or "remove" or "add" or "rule", .. var ids]:
                Array.ForEach(ids, id => Edit(words[0], id));
                Apply();
                break;
            default:
                Assert.Matches("^(pause|resume|stop|start|bounce|move|cleanup|switchover|carry)$", words[0]);
                break;
        }
    }

    private bool Exists(string name) =>
        PartsOf(name.TrimEnd('?')).Any(id => _wanted.GetValueOrDefault(id)?.IsRemoved != true);

    private bool IsExcused(string id) =>
        _excused.Contains(id) || (_hasDependency && TopOf(id) == "g" && _excused.Contains("db"));

    // The name is "all", a node or a resource. A question mark after a resource means is-managed = false.
    private void Pause(string name, bool isPaused)
    {
        var value = isPaused ? "true" : null;
        _ = isPaused ? _paused.Add(name) : _paused.Remove(name);
        Commit(name switch
        {
            "all" => new CibChange.SetProperty("maintenance-mode", value, ""),
            ['n', _] => new CibChange.SetAttribute(name, "maintenance", value, IsPermanent: true, ""),
            [.. var top, '?'] => new CibChange.SetMeta(top, "is-managed", isPaused ? "false" : null, ""),
            _ => new CibChange.SetMeta(name, "maintenance", value, ""),
        });
    }

    private void Reboot(string node, bool isClean)
    {
        Scene.Until(() => Cluster.Hosts.All(host => host.View is { IsActive: true }));
        _excused.UnionWith(_wanted.Keys.Where(id => id != "vm" || !isClean || !CanGuestEscape()));
        var incarnation = Cluster[node].Incarnation;
        if (isClean)
        {
            Cluster.Leave(node, keepsResources: false, TimeSpan.FromSeconds(2));
        }
        else
        {
            _mayFence = true;
            Cluster.PowerOff(node);
            Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
            Cluster.Boot(node);
        }

        Scene.Until(() => Cluster[node].Incarnation > incarnation && Cluster[node].View is { IsActive: true });
    }

    // Other nodes may be excluded by a move, by maintenance mode, or because they have not joined yet.
    private bool CanGuestEscape() => IsIdle() && Scene.Cib.Status.Moves.IsEmpty && _paused.Count == 0;

    // Migrates the guest by hand in maintenance mode.
    private void CarryGuest()
    {
        Do("settle, pause all, settle");
        if (Cluster.World.WhereIs("vm") is [var from])
        {
            var to = Cluster.World.Hosts.First(host => host.Name != from && host.Name != _drained);
            Cluster.World[from].Stop("vm");
            to.StartedBy["vm"] = Cluster.World[from].StartedBy["vm"];
            to.Start("vm");
        }

        Do("resume all, settle");
    }

    private string NodeOf(string name) =>
        _wanted.ContainsKey(name) ? Cluster.World.WhereIs(name).DefaultIfEmpty("n1").First() : name;

    private void Edit(string kind, string id)
    {
        var old = _wanted[id];
        _wanted[id] = kind switch
        {
            "identity" => old with { Instance = ++_serial },
            "level" => old with { Level = ++_serial },
            "agent" => old with { Agent = old.Agent == "plain" ? "reloading" : "plain" },
            "remove" or "add" => old with { IsRemoved = kind == "remove" },
            _ => old,
        };
        _excused.UnionWith(kind == "add" && _hasDependency && TopOf(id) == "g" ? ["db"] : []);
        _ruleAt = kind == "rule" ? _ruleAt ?? Scene.Now + 10 : _ruleAt;
        if (kind != "level" || old.Agent != "reloading")
        {
            _excused.UnionWith(id == "fs" ? ["fs", "app"] : [id]);
        }

        _paused.RemoveWhere(name => !Exists(name));
        _stopped.RemoveWhere(name => !Exists(name));
    }

    // As 'ha move' does, this refuses a move that is not possible.
    private void Move(string name)
    {
        var move = new CibChange.RequestMove(name, null, "", Scene.Now);
        if (FeasibilityView.WhyUnachievable(Scene.Cib, move, Scene.Now) is null)
        {
            _excused.UnionWith(PartsOf(name).Except(["vm"]));
            _excused.UnionWith(name == "g" && _hasDependency ? ["db"] : []);
            Commit(move);
        }
    }

    private void Drain(string node)
    {
        _excused.UnionWith(_wanted.Keys.Where(id => id != "vm" || !CanGuestEscape()));
        Commit(new CibChange.SetAttribute(_drained ?? node, "standby", _drained is null ? "on" : null, true, ""));
        _drained = _drained is null ? node : null;
    }

    private void Restart(string node, bool isKilled)
    {
        Scene.Until(() => Cluster[node].Daemon is not null
            && Cluster.Hosts.All(host => host.Name == node || host.View is { IsActive: true }));

        // A migration that loses one of its two daemons ends with a restart.
        if (!IsIdle())
        {
            _excused.Add("vm");
        }

        var incarnation = Cluster[node].Incarnation;
        if (isKilled)
        {
            Cluster.KillDaemon(node);
            Cluster.StartDaemon(node);
        }
        else
        {
            Cluster.Leave(node, keepsResources: true, TimeSpan.FromSeconds(1));
        }

        Scene.Until(() => Cluster[node].Incarnation > incarnation);
    }

    private void SwitchOver()
    {
        Settle();
        var hosts = Cluster.World.WhereIs("db").Select(name => Cluster.World[name]).ToList();
        if (hosts.Find(host => host.Promoted.Contains("db")) is { } old && hosts.Find(host => host != old) is { } next)
        {
            old.Promote("db", isPromoted: false);
            next.Promote("db", isPromoted: true);
            _excused.UnionWith(_hasDependency ? ["fs", "app", "db"] : []);
        }
    }

    private void Apply()
    {
        string[] Present(string top) => [.. PartsOf(top).Where(id => !_wanted[id].IsRemoved)];
        var lines = _wanted.Where(pair => !pair.Value.IsRemoved).Select(pair =>
            $$"""resources.{{pair.Key}} { agent = "ocf:simulated:{{pair.Value.Agent}}", params { instance = {{pair.Value.Instance}}, level = {{pair.Value.Level}} } }""")
            .Concat(Cluster.Hosts.Select(host => $"nodes.{host.Name}.attributes.master-db = 10"))
            .Append("rsc-defaults.resource-stickiness = 100\nfencing.power { agent = fence_lab, targets = [n1, n2, n3] }")
            .Append(Exists("vm") ? "resources.vm.meta.allow-migrate = true" : "")
            .Append(Exists("g") ? $"groups.g.members = [{string.Join(", ", Present("g"))}]" : "")
            .Append(Exists("ms") ? $"clones.ms {{ of = db, meta {{ promotable = true, notify = {(_notifies ? "true" : "false")} }} }}" : "");
        lines = lines.Append(Exists("web") && _isWebCloned ? "clones.webs.of = web" : "")
            .Append(!_hasDependency || !Exists("g") || !Exists("ms") ? "" : """
                constraints.colocation.with { rsc = g, with-rsc = ms, with-rsc-role = Promoted, score = INFINITY }
                constraints.order.after { first = ms, first-action = promote, then = g, then-action = start }
                """);
        if (Exists("web") && _ruleAt is { } at)
        {
            var start = DateTimeOffset.FromUnixTimeSeconds(at).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
            lines = lines.Append(
                $$"""resources.web.params-sets.late { score = 5, values.instance = late, rule.expressions = [{ start = "{{start}}" }] }""");
        }

        Commit(Scene.ChangeOf(string.Join('\n', lines)));
    }

    // A change can be lost while a daemon restarts, so it is repeated as an administrator would.
    private void Commit(CibChange change)
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            ChangeOutcome? outcome = null;
            Scene.Until(() => Cluster.Hosts.Any(host => host.View is { IsActive: true }));
            var name = Cluster.Hosts.First(host => host.View is { IsActive: true }).Name;
            Cluster.Propose(name, $"step-{Steps.Count}-{attempt}", change, answer => outcome = answer);
            Scene.Until(() => outcome is not null);
            if (outcome is ChangeOutcome.Ok)
            {
                return;
            }
        }

        Assert.IsType<CibChange.RequestMove>(change);
    }

    private bool IsIdle() =>
        Cluster.Hosts.All(host =>
            host.View is { IsActive: true } view && view.Cib.Status.Sequence == Scene.Cib.Status.Sequence)
        && Scene.Cib.Status.Nodes.All(node => node is { IsProcessUp: true, Join: "member" }
            && node.History.All(history => history.Entries.All(entry => entry.Status != OperationStatus.Pending)))
        && PolicyEngine.Plan(Scene.Cib, Scene.Now, withReasons: false).IsSettled;

    private void Settle()
    {
        var deadline = Cluster.Scheduler.Now + TimeSpan.FromMinutes(2);
        for (var quiet = 0; quiet < 2; quiet = IsIdle() && Scene.Cib.Status.Moves.IsEmpty ? quiet + 1 : 0)
        {
            if (Cluster.Scheduler.Now > deadline)
            {
                Cluster.Violate("the cluster does not become idle");
            }

            Scene.Stays(() => true, 1);
        }

        if (_paused.Count == 0 && !(Scene.Now <= _ruleAt + 3 && Scene.Now >= _ruleAt - 1))
        {
            _excused.RemoveWhere(id => id != "web" || !(Scene.Now <= _ruleAt));
            _mayFence = false;
            foreach (var (id, wanted) in _wanted)
            {
                CheckIdle(id, wanted);
            }

            Scene.Until(() => true);
        }
    }

    private void CheckIdle(string id, Wanted wanted)
    {
        var isStopped = _stopped.Contains(TopOf(id)) || (_hasDependency && TopOf(id) == "g" && _stopped.Contains("ms"));
        var isCloned = id == "db" || (id == "web" && _isWebCloned);
        var count = wanted.IsRemoved || isStopped ? 0 : !isCloned ? 1 : _drained is null ? 3 : 2;
        var instance = id == "web" && Scene.Now > _ruleAt ? "late" : $"{wanted.Instance}";
        var expected = string.Join(", ", Enumerable.Repeat($"{wanted.Agent} {instance} {wanted.Level}", count));
        var actual = string.Join(", ", Cluster.World.WhereIs(id).Select(name => Cluster.World[name].StartedBy[id])
            .Select(start => $"{start.Agent.Type} {start.Parameters[LiveScenario.Identity]} {start.Parameters["level"]}"));
        if (actual != expected || Cluster.World.PromotedCountOf(id) != (id == "db" && count > 0 ? 1 : 0))
        {
            Cluster.Violate($"{id} runs as [{actual}] instead of [{expected}], promoted on {Cluster.World.PromotedCountOf(id)} nodes");
        }
    }

    private sealed record Wanted(string Agent, int Instance = 0, int Level = 0, bool IsRemoved = false);

    private sealed class StopChecker(OperatorRun run) : Checker(run.Cluster)
    {
        public override void AgentBegins(SimulatedHost host, AgentRequest request)
        {
            var (id, action) = (request.ResourceId, request.Action);
            if (request.Agent.IsFencing || action is OperationName.Monitor or OperationName.Notify)
            {
                return;
            }

            run.Calls.Add($"{action} {id}");
            if (host.Truth.RunsOtherInstance(request))
            {
                Cluster.Violate($"{action} of {id} on {host.Name} misses the instance that runs there");
            }
            else if (action is OperationName.Stop or OperationName.Demote && !run.IsExcused(id)
                && (action == OperationName.Stop ? host.Truth.Running : host.Truth.Promoted).Contains(id))
            {
                Cluster.Violate($"needless {action} of {id} on {host.Name}");
            }
        }

        public override void FencingBegins(SimulatedHost by, FenceRequest request)
        {
            if (!run._mayFence)
            {
                Cluster.Violate($"needless fencing of {request.Target}");
            }
        }
    }
}
