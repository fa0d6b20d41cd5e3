using Ha.InformationBase.Model;

namespace Ha.Node.Metrics;

/// <summary>Where resources run, followed through the changes: which moved, and how long a wanted one ran nowhere.
/// </summary>
internal sealed class ResourcePlaces
{
    private readonly Dictionary<string, Place> _places = new(StringComparer.Ordinal);
    private readonly HashSet<Place> _touched = [];
    private Configuration? _known;

    /// <summary>Ids of all primitives but fencing devices.</summary>
    public IEnumerable<string> Resources => _places.Keys;

    /// <summary>What can move: resources, groups as a whole, promotable clones.</summary>
    public IEnumerable<string> Movable => _places.Values.Select(place => place.Whole).OfType<string>();

    /// <summary>It is configured, or a fencing device.</summary>
    public bool IsKnown(string resource) =>
        _places.ContainsKey(resource) || _known?.Resources.Any(found => found.Id == resource) is true;

    /// <summary>Takes over what is configured.</summary>
    public void Learn(Configuration configuration, DateTimeOffset now)
    {
        if (ReferenceEquals(configuration, _known))
        {
            return;
        }

        _known = configuration;
        var isAllStopped = configuration.Property("stop-all-resources") is "true" or "yes" or "on" or "1";
        var left = _places.Keys.ToHashSet(StringComparer.Ordinal);
        foreach (var top in configuration.Resources)
        {
            var isFirstOfAll = true;
            foreach (var (primitive, above) in Primitives(top, []).Where(one => !one.Primitive.IsFencingDevice))
            {
                if (!_places.TryGetValue(primitive.Id, out var place))
                {
                    _places.Add(primitive.Id, place = new Place());
                }

                left.Remove(primitive.Id);
                place.IsCloned = top is Clone;
                place.Whole = isFirstOfAll && top is not Clone { IsPromotable: false } ? top.Id : null;
                place.IsWanted = !isAllStopped && !string.Equals(
                    Role([primitive, .. above], configuration), "Stopped", StringComparison.OrdinalIgnoreCase);
                place.Mark(now);
                isFirstOfAll = false;
            }
        }

        foreach (var gone in left)
        {
            _places.Remove(gone);
        }
    }

    /// <summary>Takes over where everything is: of a node that comes into an epoch.</summary>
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
                    _ = !place.IsCloned || activity == Activity.Promoted ? place.Come(state.Name) : null;
                }
            }
        }

        _touched.UnionWith(_places.Values);
        Settle(now);
    }

    /// <summary>From now on nothing is known.</summary>
    public void Pause(DateTimeOffset now)
    {
        foreach (var place in _places.Values)
        {
            place.Pause(now);
        }
    }

    /// <summary>What a change says of places.</summary>
    /// <returns>What has moved to another node by it; null for nothing.</returns>
    public string? Follow(CibChange change)
    {
        switch (change)
        {
            case CibChange.StartEpoch start:
                Leave(node => !start.Ring.Contains(node));
                return null;
            case CibChange.LeaveNode leave:
                Leave(node => node == leave.Node);
                return null;
            case CibChange.TakeRole take when Find(take.ResourceId) is { } place:
                return place.Come(take.Node);
            case CibChange.RecordResult { Entry.Operation: not "notify" } result when Find(result.ResourceId) is { } place:
                _touched.Add(place);
                return Follow(place, result);
            default:
                return null;
        }
    }

    /// <summary>Looks which of those that changed run nowhere now.</summary>
    public void Settle(DateTimeOffset now)
    {
        foreach (var place in _touched)
        {
            place.Mark(now);
        }

        _touched.Clear();
    }

    /// <summary>An epoch begins without a node where something runs.</summary>
    public bool Misses(CibChange.StartEpoch start) =>
        _places.Values.Any(place => place.On.Any(node => !start.Ring.Contains(node)));

    /// <summary>How long it ran nowhere although it was wanted.</summary>
    public TimeSpan Away(string resource, DateTimeOffset now) =>
        _places.TryGetValue(resource, out var place) ? place.Away(now) : TimeSpan.Zero;

    private static string? Follow(Place place, CibChange.RecordResult result)
    {
        var activity = result.Failure is null ? ActivityChecks.After(result.Entry) : Activity.Unknown;
        if (activity is not (Activity.Started or Activity.Promoted))
        {
            place.On.Remove(result.Node);
            return null;
        }

        place.On.Add(result.Node);
        return place.IsCloned
            ? activity == Activity.Promoted ? place.Come(result.Node) : null
            : result.Entry.Operation is "start" or "migrate_from" ? place.Come(result.Node) : null;
    }

    private static string? Role(IEnumerable<Resource> chain, Configuration configuration) =>
        chain.Select(resource => resource.Meta.Winner("target-role")).FirstOrDefault(role => role is not null)
            ?? configuration.ResourceDefaults.Winner("target-role");

    private static IEnumerable<(Primitive Primitive, IReadOnlyList<Resource> Above)> Primitives(
        Resource resource, IReadOnlyList<Resource> above) => resource switch
        {
            Primitive primitive => [(primitive, above)],
            Group group => group.Members.Select(member => (member, (IReadOnlyList<Resource>)[group, .. above])),
            Clone clone => Primitives(clone.Child, [clone, .. above]),
            _ => [],
        };

    private void Leave(Func<string, bool> isGone)
    {
        foreach (var place in _places.Values)
        {
            if (place.On.RemoveWhere(node => isGone(node)) > 0)
            {
                _touched.Add(place);
            }
        }
    }

    // An instance of a clone has a number behind its name.
    private Place? Find(string resource) => _places.GetValueOrDefault(resource.Split(':')[0]);

    private sealed class Place
    {
        private string? _last;
        private TimeSpan _away;
        private DateTimeOffset? _awaySince;

        public HashSet<string> On { get; } = new(StringComparer.Ordinal);

        public bool IsCloned { get; set; }

        public bool IsWanted { get; set; }

        /// <summary>What moves when this does; null where another member stands for all.</summary>
        public string? Whole { get; set; }

        public void Mark(DateTimeOffset now)
        {
            _away = Away(now);
            _awaySince = IsWanted && On.Count == 0 ? now : null;
        }

        public void Pause(DateTimeOffset now) => (_away, _awaySince) = (Away(now), null);

        public TimeSpan Away(DateTimeOffset now) =>
            _awaySince is { } since && now > since ? _away + (now - since) : _away;

        /// <summary>It started there, or is promoted there.</summary>
        /// <returns>What has moved by that; null for nothing.</returns>
        public string? Come(string node)
        {
            var isMove = _last is not null && _last != node;
            _last = node;
            return isMove ? Whole : null;
        }
    }
}
