using Ha.InformationBase.Model;

namespace Ha.Daemon.Metrics;

/// <summary>Follows the committed changes to track where each resource runs. From that it counts moves and downtime,
/// the time during which an enabled resource was not running on any node.</summary>
internal sealed class DowntimeTracker
{
    private readonly Dictionary<string, TrackedResource> _places = new(StringComparer.Ordinal);
    private readonly HashSet<TrackedResource> _touched = [];
    private Configuration? _known;

    /// <summary>The IDs of all primitives except fence devices.</summary>
    public IEnumerable<string> Resources => _places.Keys;

    /// <summary>The IDs for which moves are counted: standalone primitives, whole groups and promotable
    /// clones.</summary>
    public IEnumerable<string> Movable => _places.Values.Select(place => place.MoveId).OfType<string>();

    /// <summary>True if the resource is configured, including as a fence device.</summary>
    public bool IsKnown(string resource) =>
        _places.ContainsKey(resource) || _known?.Resources.Any(found => found.Id == resource) is true;

    /// <summary>Updates the tracked resources from the configuration.</summary>
    public void UpdateConfiguration(Configuration configuration, DateTimeOffset now)
    {
        if (ReferenceEquals(configuration, _known))
        {
            return;
        }

        _known = configuration;
        var isAllStopped = configuration.StopsAllResources;
        var left = _places.Keys.ToHashSet(StringComparer.Ordinal);
        foreach (var top in configuration.Resources)
        {
            var isFirstOfAll = true;
            foreach (var (primitive, above) in Primitives(top, []).Where(one => !one.Primitive.IsFencingDevice))
            {
                if (!_places.TryGetValue(primitive.Id, out var place))
                {
                    _places.Add(primitive.Id, place = new TrackedResource());
                }

                left.Remove(primitive.Id);
                place.IsCloned = top is Clone;
                place.MoveId = isFirstOfAll && top is not Clone { IsPromotable: false } ? top.Id : null;
                place.IsWanted = !isAllStopped && !string.Equals(
                    Role([primitive, .. above], configuration), "Stopped", StringComparison.OrdinalIgnoreCase);
                place.UpdateDowntime(now);
                isFirstOfAll = false;
            }
        }

        foreach (var gone in left)
        {
            _places.Remove(gone);
        }
    }

    /// <summary>Reloads all resource locations from the status when this node enters an epoch.</summary>
    public void Begin(Status status, DateTimeOffset now)
    {
        foreach (var place in _places.Values)
        {
            place.On.Clear();
        }

        foreach (var state in status.Nodes.Where(state => state.IsMember == true))
        {
            foreach (var history in state.History)
            {
                var activity = ActivityChecks.Of(history);
                if (activity is Activity.Started or Activity.Promoted && Find(history.ResourceId) is { } place)
                {
                    place.On.Add(state.Name);
                    _ = !place.IsCloned || activity == Activity.Promoted ? place.ActivateOn(state.Name) : null;
                }
            }
        }

        _touched.UnionWith(_places.Values);
        UpdateDowntime(now);
    }

    /// <summary>Stops counting downtime, because the cluster's state is unknown without an active epoch.</summary>
    public void Pause(DateTimeOffset now)
    {
        foreach (var place in _places.Values)
        {
            place.Pause(now);
        }
    }

    /// <summary>Updates resource locations from a change.</summary>
    /// <returns>The ID of the resource that moved to another node, or null.</returns>
    public string? Apply(CibChange change)
    {
        switch (change)
        {
            case CibChange.StartEpoch start:
                RemoveNodes(node => !start.Ring.Contains(node));
                return null;
            case CibChange.LeaveNode leave:
                RemoveNodes(node => node == leave.Node);
                return null;
            case CibChange.TakeRole take when Find(take.ResourceId) is { } place:
                return place.ActivateOn(take.Node);
            case CibChange.RecordResult { Entry.Operation: not OperationName.Notify } result when Find(
                result.ResourceId) is { } place:
                _touched.Add(place);
                return ApplyResult(place, result);
            default:
                return null;
        }
    }

    /// <summary>Starts or stops the downtime clock of each resource whose location changed.</summary>
    public void UpdateDowntime(DateTimeOffset now)
    {
        foreach (var place in _touched)
        {
            place.UpdateDowntime(now);
        }

        _touched.Clear();
    }

    /// <summary>True if a node that runs resources is no longer an engine member when this epoch starts.</summary>
    public bool LosesActiveNode(CibChange.StartEpoch start) =>
        _places.Values.Any(place => place.On.Any(node => !start.Ring.Contains(node)));

    /// <summary>Returns the total time during which a resource was enabled but not running on any node.</summary>
    public TimeSpan DowntimeOf(string resource, DateTimeOffset now) =>
        _places.TryGetValue(resource, out var place) ? place.Downtime(now) : TimeSpan.Zero;

    private static string? ApplyResult(TrackedResource place, CibChange.RecordResult result)
    {
        var activity = result.Failure is null ? ActivityChecks.After(result.Entry) : Activity.Unknown;
        if (activity is not (Activity.Started or Activity.Promoted))
        {
            place.On.Remove(result.Node);
            return null;
        }

        place.On.Add(result.Node);
        return place.IsCloned
            ? activity == Activity.Promoted ? place.ActivateOn(result.Node) : null
            : result.Entry.Operation is OperationName.Start or OperationName.MigrateFrom ? place.ActivateOn(
                result.Node) : null;
    }

    private static string? Role(IEnumerable<Resource> chain, Configuration configuration) =>
        chain.Select(resource => resource.Meta.EffectiveValue("target-role")).FirstOrDefault(role => role is not null)
            ?? configuration.ResourceDefaults.EffectiveValue("target-role");

    private static IEnumerable<(Primitive Primitive, IReadOnlyList<Resource> Above)> Primitives(
        Resource resource, IReadOnlyList<Resource> above) => resource switch
        {
            Primitive primitive => [(primitive, above)],
            Group group => group.Members.Select(member => (member, (IReadOnlyList<Resource>)[group, .. above])),
            Clone clone => Primitives(clone.Child, [clone, .. above]),
            _ => [],
        };

    private void RemoveNodes(Func<string, bool> isGone)
    {
        foreach (var place in _places.Values)
        {
            if (place.On.RemoveWhere(node => isGone(node)) > 0)
            {
                _touched.Add(place);
            }
        }
    }

    // A clone instance's ID has a ":N" suffix.
    private TrackedResource? Find(string resource) => _places.GetValueOrDefault(InstanceId.ResourceOf(resource));

    private sealed class TrackedResource
    {
        private string? _last;
        private TimeSpan _downtime;
        private DateTimeOffset? _downSince;

        public HashSet<string> On { get; } = new(StringComparer.Ordinal);

        public bool IsCloned { get; set; }

        public bool IsWanted { get; set; }

        /// <summary>The ID under which this primitive's moves are counted. Null for all but the first member of a
        /// group, and for clones that are not promotable.</summary>
        public string? MoveId { get; set; }

        public void UpdateDowntime(DateTimeOffset now)
        {
            _downtime = Downtime(now);
            _downSince = IsWanted && On.Count == 0 ? now : null;
        }

        public void Pause(DateTimeOffset now) => (_downtime, _downSince) = (Downtime(now), null);

        public TimeSpan Downtime(DateTimeOffset now) =>
            _downSince is { } since && now > since ? _downtime + (now - since) : _downtime;

        /// <summary>Records a start or promotion on a node.</summary>
        /// <returns><see cref="MoveId"/> if the resource was last active on another node; otherwise null.</returns>
        public string? ActivateOn(string node)
        {
            var isMove = _last is not null && _last != node;
            _last = node;
            return isMove ? MoveId : null;
        }
    }
}
