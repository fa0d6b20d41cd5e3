using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests.Services;

/// <summary>A simulation run in which an application, a routed address or a balancer breaks on some hosts, often
/// together with another event. Clients must be served again as soon as one host can serve them.</summary>
public sealed class ClientRun : IDisposable
{
    private readonly Random _random;
    private readonly ServiceScene _scene;
    private readonly ServiceFault _fault;
    private readonly string _file;

    /// <summary>Starts the cluster of a seed.</summary>
    public ClientRun(int seed)
    {
        _random = new SeedStreams(seed).Of("clients");
        _fault = Draw(Enum.GetValues<ServiceFault>());
        var nodes = Draw(2, 2, 3, 3, 4);
        var service = _fault switch
        {
            ServiceFault.NoServers => ServiceScene.Balanced,
            ServiceFault.Firewall or ServiceFault.NoSession or ServiceFault.NoExport =>
                Draw(ServiceScene.Application, ServiceScene.Balanced),
            _ => ServiceScene.Application,
        };
        _file = service
            + (_fault is ServiceFault.NoSession or ServiceFault.NoExport
                ? ServiceScene.Routed : Draw("", "", ServiceScene.Routed))
            + Draw("", "rsc-defaults { resource-stickiness = 100, migration-threshold = 3, failure-timeout = 10m }\n")
            + Draw("", Preference($"n{_random.Next(nodes) + 1}"));
        _scene = new ServiceScene(seed, nodes, _file, Draw(0, 1, 8));
        Service.HasClients = Draw(true, true, false);
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster => _scene.Cluster;

    private SimulatedService Service => _scene.Service;

    /// <summary>Injects the fault, and later repairs it.</summary>
    public ClientRun Run()
    {
        var (hosts, holder) = (_scene.Hosts, Service.Holder ?? "n1");
        var (standby, starts) = (Draw([.. hosts.Except([holder])]), Service.Starts.Count);
        var broken = _fault == ServiceFault.Hang ? [holder]
            : Draw<ValueList<string>>(
                [holder], [standby], [.. hosts.Except([standby])], [.. hosts.Except([holder])], hosts);

        // Nodes never notice a common fault at the same moment.
        foreach (var host in broken)
        {
            _scene.Break(_fault, host);
            _scene.Wait(Draw(0, 0.5));
        }

        _scene.Wait(Draw(1, 11, 22, 22));
        if (MustStay(broken, holder))
        {
            _scene.Expect("S61: a service that served its clients was restarted", 0, () => Service.Starts.Count == starts);
        }

        var isDisturbed = Disturb(Draw([.. hosts]));
        _scene.Wait(5);

        // A service that only other nodes cannot reach tries three hosts, which may not include one that works. A host
        // with a small MTU cannot check another, so a pair needs clients to tell which of the two is faulty.
        var showsOnlyRemotely = _fault is ServiceFault.Firewall or ServiceFault.SmallMtu;
        var mostBroken = _fault == ServiceFault.Firewall ? 2 : Service.HasClients || hosts.Count > 2 ? 1 : 0;
        if (broken.Count < hosts.Count && (!showsOnlyRemotely || (broken.Count <= mostBroken && !isDisturbed)))
        {
            _scene.Expect("L20: clients are not served, although a node is ready,", 60 + (30 * broken.Count), () => Service.ServesClients);
        }

        ExpectRest(isCommon: broken.Count == hosts.Count && !isDisturbed);
        Service.Faults.Clear();
        _scene.Expect("L21: clients are not served after the repair", 90, () => Service.ServesClients);
        return this;
    }

    /// <summary>Returns the settings, the violation and the last lines of the timeline.</summary>
    public string Explain(int lines) => $"{_fault} with {_scene.Hosts.Count} nodes: {Cluster.World.Violation}"
        + (lines == 0 ? "" : $"\n{_file}\n{Cluster.Timeline.Render([.. _scene.Hosts], lines)}");

    /// <inheritdoc/>
    public void Dispose() => _scene.Dispose();

    private static string Preference(string node) =>
        $"constraints.location.home {{ rsc = vip, node = {node}, score = 500 }}\n";

    // Without clients, a failed check of the only standby looks like a fault of the holder.
    private bool MustStay(ValueList<string> broken, string holder) => _fault switch
    {
        ServiceFault.MissingProgram or ServiceFault.BrokenCheck => true,
        ServiceFault.AdmitsOnlyClients => Service.HasClients || !broken.Contains(holder),
        ServiceFault.SmallMtu =>
            !broken.Contains(holder) && (Service.HasClients || broken.Count + 1 < _scene.Hosts.Count),
        _ => !broken.Contains(holder),
    };

    private T Draw<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    // Returns true unless nothing happens.
    private bool Disturb(string host)
    {
        switch (_random.Next(7))
        {
            case 0:
                _scene.IsForced = true;
                Cluster.PowerOff(host);
                _scene.Wait(20);
                Cluster.Boot(host);
                return true;
            case 1:
                Cluster.KillDaemon(host);
                _scene.Wait(2);
                Cluster.StartDaemon(host);
                return true;
            case 2:
                _scene.IsForced = true;
                _scene.Commit(new CibChange.RequestMove(SimulatedService.Address, host, "", _scene.Member.Seconds));
                return true;
            case 3 or 4:
                _scene.Apply(_file + Preference(host));
                return true;
            default:
                return false;
        }
    }

    // A fault that shows only where the service runs is looked for on each node once.
    private void ExpectRest(bool isCommon)
    {
        _scene.Wait(isCommon ? 200 : 25);
        var nodes = _scene.Hosts.Count;
        var limit = !isCommon ? 2 * nodes : _fault switch
        {
            ServiceFault.Errors => nodes + 1,
            ServiceFault.NoExport => nodes - 1,
            ServiceFault.Firewall or ServiceFault.SmallMtu => Math.Min(nodes, 3),
            ServiceFault.AdmitsOnlyClients => Service.HasClients ? 0 : Math.Min(nodes, 3),
            _ => 0,
        };
        _scene.Expect($"S62: the service has moved {_scene.Moves} times", 0, () => _scene.Moves <= limit);
    }
}
