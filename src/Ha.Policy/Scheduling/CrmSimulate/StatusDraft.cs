using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.CrmSimulate;

/// <summary>A mutable copy of the CIB's status, which a simulation updates.</summary>
internal sealed class StatusDraft
{
    private const string KeyOwner = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

    private readonly Status _status;
    private readonly List<NodeState> _nodes;
    private readonly Dictionary<string, int> _indexByName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, ResourceHistory>> _histories = new(StringComparer.Ordinal);

    public StatusDraft(Status status)
    {
        _status = status;
        _nodes = [.. status.Nodes];
        for (var place = 0; place < _nodes.Count; place++)
        {
            _indexByName.TryAdd(_nodes[place].Name, place);
        }
    }

    /// <summary>Marks a node as down and clears its history and transient attributes, as after fencing.</summary>
    public void TakeDown(PolicyNode node)
    {
        var place = IndexOf(node);
        _nodes[place] = _nodes[place] with
        {
            IsMember = false,
            IsProcessUp = false,
            MemberSince = 0,
            ProcessSince = 0,
            Join = "down",
            Expected = "down",
            Attributes = [],
            History = [],
        };
        _histories.Remove(node.Name);
    }

    /// <summary>Records whether a remote or guest node is in maintenance mode.</summary>
    public void RecordMaintenance(PolicyNode node)
    {
        var place = IndexOf(node);
        _nodes[place] = _nodes[place] with { IsInMaintenance = node.IsInMaintenance };
    }

    /// <summary>Increments the fail-count attribute and sets the last-failure attribute for an operation.</summary>
    public void CountFailure(PolicyNode node, string resource, string task, int intervalMs, long now)
    {
        var place = IndexOf(node);
        var tail = string.Create(CultureInfo.InvariantCulture, $"{resource}#{task}_{intervalMs}");
        var values = _nodes[place].Attributes.SelectMany(set => set.Values).ToList();
        var before = Scores.Parse(values.FirstOrDefault(pair => pair.Name == $"fail-count-{tail}").Value, 0);
        values.RemoveAll(pair => pair.Name == $"fail-count-{tail}" || pair.Name == $"last-failure-{tail}");
        values.Add(new NameValue($"fail-count-{tail}", Scores.Text(Scores.Add(before, 1))));
        values.Add(new NameValue($"last-failure-{tail}", now.ToString(CultureInfo.InvariantCulture)));
        _nodes[place] = _nodes[place] with { Attributes = [AttributeSet.Of($"status-{node.Id}", values)] };
    }

    /// <summary>Clears a resource's fail counts and its last failure entry on a node.</summary>
    public void ClearFailures(PolicyResource resource, PolicyNode node)
    {
        var place = IndexOf(node);
        var name = resource.IsGloballyUnique ? resource.HistoryId : FailCounts.WithoutInstanceNumber(
            resource.HistoryId);
        _nodes[place] = _nodes[place] with
        {
            Attributes = _nodes[place].Attributes.Select(set => set with
            {
                Values = set.Values.Where(pair => OwnerOf(pair.Name) is not { } owner
                    || (resource.IsGloballyUnique ? owner : FailCounts.WithoutInstanceNumber(owner)) != name)
                        .ToValueList(),
            }).ToValueList(),
        };
        var histories = HistoriesOf(node);
        foreach (var id in (ReadOnlySpan<string>)[resource.HistoryId, resource.Id])
        {
            if (histories.TryGetValue(id, out var history))
            {
                histories[id] = history with
                {
                    Entries = history.Entries.Where(entry => entry.Id != $"{id}_last_failure_0").ToValueList(),
                };
            }
        }
    }

    /// <summary>Deletes a resource's operation history on a node.</summary>
    public void DeleteHistory(PolicyResource resource, PolicyNode node)
    {
        var histories = HistoriesOf(node);
        histories.Remove(resource.HistoryId);
        histories.Remove(resource.Id);
    }

    /// <summary>Deletes the history entries of a recurring operation, whether recorded with or without the instance
    /// number.</summary>
    public void DeleteRecurring(PolicyResource resource, PolicyNode node, string operation, int intervalMs)
    {
        var histories = HistoriesOf(node);
        foreach (var id in (ReadOnlySpan<string>)[resource.HistoryId, resource.Id])
        {
            if (histories.TryGetValue(id, out var history))
            {
                histories[id] = history with
                {
                    Entries = history.Entries.Where(entry => entry.Operation != operation
                        || entry.Interval.TotalMilliseconds != intervalMs).ToValueList(),
                };
            }
        }
    }

    /// <summary>Sets a transient node attribute.</summary>
    public void SetAttribute(PolicyNode node, string name, string value)
    {
        var place = IndexOf(node);
        var values = _nodes[place].Attributes.SelectMany(set => set.Values).Where(pair => pair.Name != name)
            .Append(new NameValue(name, value));
        _nodes[place] = _nodes[place] with { Attributes = [AttributeSet.Of($"status-{node.Id}", values.ToList())] };
    }

    // Returns the resource ID in the name of a fail-count or last-failure attribute; null for other attributes.
    private static string? OwnerOf(string attribute)
    {
        foreach (var prefix in (ReadOnlySpan<string>)["fail-count-", "last-failure-"])
        {
            if (attribute.StartsWith(prefix, StringComparison.Ordinal))
            {
                var hash = attribute.LastIndexOf('#');
                return hash < 0 ? attribute[prefix.Length..] : attribute[prefix.Length..hash];
            }
        }

        return null;
    }

    /// <summary>Records an operation's result in the node's history.</summary>
    /// <param name="action">The action, which must have a resource and a node.</param>
    /// <param name="key">The operation key as agents see it.</param>
    /// <param name="expected">The expected exit code.</param>
    /// <param name="exitCode">The actual exit code.</param>
    /// <param name="now">Unix time in seconds.</param>
    /// <param name="digest">The parameter digest; null if it is unknown.</param>
    public void Record(PolicyAction action, string key, int expected, int exitCode, long now, string? digest)
    {
        var (node, resource) = (action.Node!, action.Resource!);
        var histories = HistoriesOf(node);
        var id = histories.ContainsKey(resource.HistoryId) || !histories.ContainsKey(resource.Id)
            ? resource.HistoryId
            : resource.Id;
        if (!histories.TryGetValue(id, out var history))
        {
            history = new ResourceHistory
            {
                ResourceId = id,
                Agent = resource.Agent ?? new AgentName("ocf", "heartbeat", "unknown"),
                Container = resource.Launcher?.Id,
            };
        }

        var callId = 0;
        foreach (var entry in history.Entries)
        {
            callId = Math.Max(callId, entry.CallId);
        }

        if (action.Is(Tasks.Cancel))
        {
            var cancelled = ActionTable.Key(id, action.CancelledTask ?? Tasks.Monitor, action.IntervalMs);
            histories[id] = history with
            {
                Entries = history.Entries.Where(entry => entry.Id != cancelled).ToValueList(),
            };
            return;
        }

        key = action.Is(Tasks.Cancel) ? ActionTable.Key(id, Tasks.Cancel, action.IntervalMs) : key;
        var made = EntryOf(action, key, id, expected, exitCode, callId + 1, now);

        // Keep the existing OnNode value, because call IDs are compared only between entries of the same node.
        made = made with
        {
            Digest = digest,
            OnNode = history.Entries.FirstOrDefault(entry => entry.Id == made.Id)?.OnNode ?? "",
        };
        histories[id] = history with
        {
            Entries = history.Entries.Where(entry => entry.Id != made.Id).Append(made).ToValueList(),
        };
        if (made.Id.EndsWith("_last_failure_0", StringComparison.Ordinal) && action.IntervalMs == 0)
        {
            var last = made with { Id = $"{id}_last_0" };
            histories[id] = histories[id] with
            {
                Entries = histories[id].Entries.Where(entry => entry.Id != last.Id).Append(last).ToValueList(),
            };
        }
    }

    private static HistoryEntry EntryOf(
        PolicyAction action, string key, string id, int expected, int exitCode, int callId, long now)
    {
        var entryId = action.Task switch
        {
            Tasks.Notify => key,
            Tasks.MigrateTo or Tasks.MigrateFrom or Tasks.Cancel => key,
            _ when exitCode != expected => $"{id}_last_failure_0",
            _ when action.IntervalMs > 0 => key,
            _ => $"{id}_last_0",
        };
        return new HistoryEntry
        {
            Id = entryId,
            Operation = action.Task,
            OperationKey = key,
            Interval = TimeSpan.FromMilliseconds(action.IntervalMs),
            CallId = callId,
            Status = OperationStatus.Done,
            ExitCode = exitCode,
            TransitionKey = string.Create(
                CultureInfo.InvariantCulture, $"{action.Id + 1}:-1:{expected}:{KeyOwner}"),
            TransitionMagic = string.Create(
                CultureInfo.InvariantCulture, $"0:{exitCode};{action.Id + 1}:-1:{expected}:{KeyOwner}"),
            LastChange = now,
            LastRun = now,
            MigrateSource = action.Meta?.GetValueOrDefault("migrate_source"),
            MigrateTarget = action.Meta?.GetValueOrDefault("migrate_target"),
        };
    }

    /// <summary>Returns the updated status.</summary>
    public Status Finish()
    {
        for (var place = 0; place < _nodes.Count; place++)
        {
            if (_histories.TryGetValue(_nodes[place].Name, out var histories))
            {
                var known = _nodes[place].History.Select(history => history.ResourceId).ToList();
                var names = known.Concat(histories.Keys.Where(id => !known.Contains(id))).Distinct();
                _nodes[place] = _nodes[place] with
                {
                    History = names.Where(histories.ContainsKey).Select(id => histories[id]).ToValueList(),
                };
            }
        }

        return _status with { Nodes = _nodes.ToValueList() };
    }

    private Dictionary<string, ResourceHistory> HistoriesOf(PolicyNode node)
    {
        var place = IndexOf(node);
        if (!_histories.TryGetValue(node.Name, out var histories))
        {
            histories = new Dictionary<string, ResourceHistory>(StringComparer.Ordinal);
            foreach (var history in _nodes[place].History)
            {
                histories.TryAdd(history.ResourceId, history);
            }

            _histories[node.Name] = histories;
        }

        return histories;
    }

    private int IndexOf(PolicyNode node)
    {
        if (!_indexByName.TryGetValue(node.Name, out var place))
        {
            place = _nodes.Count;
            _indexByName[node.Name] = place;
            _nodes.Add(new NodeState { Name = node.Name, Id = node.Id, IsRemote = node.IsRemoteKind });
        }

        return place;
    }
}
