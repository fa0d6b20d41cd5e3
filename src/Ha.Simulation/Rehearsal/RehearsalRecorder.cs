using Ha.InformationBase.Model;

namespace Ha.Simulation.Rehearsal;

/// <summary>Records over time which simulated hosts have power and where each resource really runs, in order to measure
/// downtime.</summary>
internal sealed class RehearsalRecorder
{
    private readonly SimulatedCluster _cluster;
    private readonly List<Lane> _lanes;

    public RehearsalRecorder(SimulatedCluster cluster, RehearsalSubject subject)
    {
        _cluster = cluster;
        _lanes =
        [
            .. subject.Hosts.Select(host => new Lane(host, () => cluster.World[host].IsPowered ? "on" : "")),
            .. subject.Resources.Select(resource => new Lane(resource.Name, () => HostsRunning(resource), resource)),
        ];
        foreach (var host in cluster.World.Hosts)
        {
            host.Changed = Sample;
        }
    }

    /// <summary>The time from which downtime is counted.</summary>
    public TimeSpan CountsFrom { get; set; } = TimeSpan.MaxValue;

    /// <summary>The time of the last recorded change.</summary>
    public TimeSpan ChangedAt { get; private set; }

    /// <summary>Returns true if all the named resources are running.</summary>
    public bool AllRun(ISet<string> names) =>
        _lanes.All(lane => lane.Resource is null || !names.Contains(lane.Name) || lane.What.Length > 0);

    /// <summary>The names of the resources that are running.</summary>
    public HashSet<string> Running => [.. _lanes.Where(lane => lane is { Resource: not null, What.Length: > 0 })
        .Select(lane => lane.Name)];

    /// <summary>Returns a resource's total downtime since <see cref="CountsFrom"/>.</summary>
    public TimeSpan Down(string name)
    {
        var lane = _lanes.First(lane => lane.Resource is not null && lane.Name == name);
        return lane.Spans(_cluster.Scheduler.Now).Where(span => span.What.Length == 0 && span.Until > CountsFrom)
            .Aggregate(TimeSpan.Zero, (sum, span) => sum + span.Until - Later(span.From, CountsFrom));
    }

    /// <summary>The recorded periods of all nodes and resources.</summary>
    public ValueList<RehearsalSpan> Spans => _lanes.SelectMany(lane =>
        lane.Spans(_cluster.Scheduler.Now)).ToValueList();

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void Sample()
    {
        foreach (var lane in _lanes)
        {
            if (lane.Sample(_cluster.Scheduler.Now))
            {
                ChangedAt = _cluster.Scheduler.Now;
            }
        }
    }

    private string HostsRunning(RehearsedResource resource)
    {
        var places = "";
        foreach (var host in _cluster.World.Hosts)
        {
            if (host.IsPowered && Has(resource.IsPromoted ? host.Promoted : host.Running, resource.Id))
            {
                places += places.Length == 0 ? host.Name : $" {host.Name}";
            }
        }

        return places;
    }

    // A clone instance is named with the resource ID, a colon and a number.
    private static bool Has(SortedSet<string> running, string id)
    {
        foreach (var name in running)
        {
            if (name == id || (name.Length > id.Length && name[id.Length] == ':'
                && name.StartsWith(id, StringComparison.Ordinal)))
            {
                return true;
            }
        }

        return false;
    }

    private sealed class Lane(string name, Func<string> now, RehearsedResource? resource = null)
    {
        private readonly List<RehearsalSpan> _spans = [];
        private TimeSpan _since;

        public string Name => name;

        public RehearsedResource? Resource => resource;

        public string What { get; private set; } = "";

        public bool Sample(TimeSpan at)
        {
            var what = now();
            if (what == What)
            {
                return false;
            }

            _spans.Add(new RehearsalSpan(name, What, _since, at));
            (What, _since) = (what, at);
            return true;
        }

        public IEnumerable<RehearsalSpan> Spans(TimeSpan until) =>
            _spans.Append(new RehearsalSpan(name, What, _since, until)).Where(span => span.Until > span.From);
    }
}
