using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>Three nodes with a service and a database, whose daemons drive procedures. It stands in for the parts of a
/// daemon that the simulator lacks: the API, and what the daemon and the database agent publish.</summary>
internal sealed class ProcedureScene : IDisposable
{
    public const string Client = "4711";

    private static readonly TimeSpan s_requestTime = TimeSpan.FromSeconds(4);

    private readonly Dictionary<(string Host, int Incarnation), TimeSpan> _requestedAt = [];
    private readonly HashSet<(string Host, int Incarnation)> _proposing = [];
    private readonly Dictionary<string, int> _copies = [];
    private readonly string _silent;
    private int _requests;

    /// <param name="silent">A node that has not published its level.</param>
    public ProcedureScene(string silent = "")
    {
        _silent = silent;
        Scene = new Scene(3, isEmbedded: true, lostAfter: LostAfterOption.Default, hasProcedures: true);
        Cluster.Procedures!.Clients.Add(Client);
        Scene.Apply("""
            fencing.power.agent = fence_lab
            resources { web.agent = "ocf:lab:a", db { agent = "ha:mariadb", params.when_alone = wait } }
            resources.api.agent = "ocf:lab:b"
            clones.apis.of = api
            clones.dbs { of = db, meta.promotable = true }
            constraints.location.home { rsc = web, node = n3, score = 100 }
            """);
        Tick();
        Scene.Until(() => IsServing);
        Scene.Stays(() => IsServing, seconds: 5);
    }

    public Scene Scene { get; }

    public SimulatedCluster Cluster => Scene.Cluster;

    /// <summary>The requests that the agents have carried out, such as "restart n2".</summary>
    public List<string> Served { get; } = [];

    /// <summary>True to make the agents drop a request without carrying it out.</summary>
    public bool AgentsGiveUp { get; set; }

    /// <summary>The latest state of any running daemon.</summary>
    public Cib Cib => Cluster.Hosts.Select(host => host.View).MaxBy(view => view?.CommitIndex)?.Cib ?? Cib.Empty;

    public bool IsServing => Scene.Where("web").Length > 0 && DatabaseView.Find(Cib, "db") is { Primary: not null };

    public string Driver => Cluster.Hosts.First(host => host.View is { } view && ProcedureRules.IsDriver(view)).Name;

    public void Dispose() => Scene.Dispose();

    public Procedure? Find(string key) => Procedure.AllOf(Cib.Configuration).FirstOrDefault(one => one.Key == key);

    public HealthInput InputOf(string node) => Cluster[node] is { View: { } view, Seconds: var now } host
        ? new(view, PolicyEngine.Plan(view.Cib, now), now, host.Local) : throw new InvalidOperationException(node);

    /// <summary>Decides a request as the API does, and proposes its record.</summary>
    public ProcedureDecision Send(string node, string action, string key, string? error = null, int? timeout = null) =>
        Send(node, new(action, key, Yes: true, TimeoutSeconds: timeout, Reboot: true, Attended: true, Error: error));

    public ProcedureDecision Send(string node, ProcedureRequest request)
    {
        var decision = ProcedureRequestRules.Decide(
            InputOf(node), request, new Requester("root", Client, SimulatedProcedures.BootOf(Cluster[node])));
        if (decision.Procedure is { } procedure)
        {
            Cluster.Propose(node, $"api-{_requests++}", procedure.Store(Cluster[node].View!.Cib.Configuration));
        }

        return decision;
    }

    private void Tick()
    {
        foreach (var host in Cluster.Hosts.Where(host => host.View is { IsActive: true }))
        {
            var daemon = (host.Name, host.Incarnation);
            if (!_proposing.Contains(daemon)
                && Reports(host, host.View!).OfType<CibChange>().FirstOrDefault() is { } one)
            {
                _proposing.Add(daemon);
                Cluster.Propose(host.Name, $"agent-{_requests++}", one, _ => _proposing.Remove(daemon));
            }
        }

        Cluster.Scheduler.After(TimeSpan.FromMilliseconds(100), Tick);
    }

    private IEnumerable<CibChange?> Reports(SimulatedHost host, ReplicaView view)
    {
        yield return host.Name == _silent ? null
            : ReportRules.Pending(view, AttributeKeys.FeatureLevel.Name, $"{FeatureLevels.Current}");
        if (DatabaseView.Find(view.Cib, "db") is not { } database)
        {
            yield break;
        }

        var (runs, isPrimary) = (host.Truth.Running.Contains("db"), host.Truth.Promoted.Contains("db"));
        var request = database.Published(host.Name, "request");
        yield return isPrimary && database.Record?.Primary != host.Name
            ? new CibChange.SetProperty("mariadb-record-db", $"5 7 {host.Name} 1 2:0/0 n2", "") : null;
        yield return ReportRules.Pending(view, "master-db", isPrimary ? "1000" : "100");
        yield return ReportRules.Pending(view, "mariadb-primary-db", isPrimary ? "ready" : null);
        yield return ReportRules.Pending(view, "mariadb-lag-db", runs && !isPrimary && request is null ? "0" : null);
        yield return ReportRules.Pending(view, "mariadb-kept-db", $"/old-{_copies.GetValueOrDefault(host.Name)}");

        var (daemon, now) = ((host.Name, host.Incarnation), Cluster.Scheduler.Now);
        if (request is not null && !_requestedAt.TryAdd(daemon, now) && now - _requestedAt[daemon] > s_requestTime)
        {
            _requestedAt.Remove(daemon);
            Served.AddRange(AgentsGiveUp ? [] : [$"{request} {host.Name}{(isPrimary ? " as primary" : "")}"]);
            _copies[host.Name] = Served.Count(one => one == $"reclone {host.Name}");
            yield return ReportRules.Pending(view, "mariadb-request-db", null);
        }
    }
}
