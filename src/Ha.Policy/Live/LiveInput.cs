using System.Globalization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Translates the CIB of a running cluster into the scheduler's input, which has the form of a Pacemaker CIB.
/// Lists are sorted, so the same state gives the same plan regardless of the order in which changes arrived.</summary>
internal static class LiveInput
{
    /// <summary>How many seconds a node may stay in the membership without its daemon before it counts as failed. This
    /// is the least; a node's <see cref="DaemonGraceReport"/> can ask for more.</summary>
    public const int DaemonGraceSeconds = DaemonGraceReport.DefaultSeconds;

    /// <summary>The CIB attribute that makes the graph promote an instance again after an ordering constraint has
    /// restarted it. It is part of the input, so that simulations of a running cluster show the promotion.</summary>
    public const string PromoteAfterRestart = "promote-after-restart";

    private const string Shutdown = "shutdown";
    private const string FailureRecord = "_last_failure_0";

    /// <summary>Returns the CIB in the form that <see cref="Scheduler"/> expects.</summary>
    public static Cib Of(Cib cib, long now)
    {
        var overrides = OverridesOf(cib);
        cib = WithoutLapsedMaintenance(Witnesses.HiddenFrom(MemberList.WithStartupFencingDefault(cib)));
        cib = AgentHandover.WithOldAgents(cib);
        var isStartupFencing = OptionKeys.StartupFencing.Of(cib.Configuration);
        var nodes = new List<NodeState>(cib.Status.Nodes.Count);
        foreach (var state in cib.Status.Nodes)
        {
            var configured = cib.Configuration.Nodes.FirstOrDefault(one => one.Name == state.Name);
            if (NodeOf(
                MarkIncompleteShutdown(cib, DampenedValues.At(cib.Status, state, now)), configured, isStartupFencing,
                now) is { } node)
            {
                node = ShutdownLocks.AddTo(node, configured, cib, now);
                nodes.Add(IsToBeFenced(cib, state) ? WithTerminateAttribute(node) : node);
            }
        }

        nodes.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name));
        LiveMigrations.Prepare(nodes);
        return cib with
        {
            Configuration = RestartRequests.WithStops(DefaultMonitors.AddTo(cib.Configuration)) with
            {
                Constraints = ConstraintsOf(cib),
                Properties = cib.Configuration.Properties.AddRange(overrides),
            },
            // A coordinator exists only after the cluster has had quorum. no-quorum-panic records that fact, which
            // no-quorum-policy=fence requires before it fences nodes.
            ImportedAttributes = cib.ImportedAttributes.SetItem("no-quorum-panic", "1").SetItem(PromoteAfterRestart, "1"),
            Status = cib.Status with
            {
                Nodes = nodes.ToValueList(),
                HasQuorum = cib.Status.HasQuorum ?? false,
                CoordinatorId = cib.FindCoordinator()?.Id ?? cib.Status.CoordinatorId,
            },
        };
    }

    // A node enters maintenance mode during its shutdown only for the sake of paused resources. Once they are resumed,
    // it is a node that left with running resources.
    private static Cib WithoutLapsedMaintenance(Cib cib)
    {
        bool HasLapsed(NodeState state) => state.IsProcessUp != true && IsStopping(state)
            && MaintenanceRules.IsInMaintenanceUntilRestart(state)
            && !ActivityChecks.PossiblyRunning(state).Any(id => MaintenanceRules.IsUnmanaged(cib, id, ""));
        NodeState Without(NodeState state) => state with
        {
            Attributes = state.Attributes
                .Select(set => set with { Values = set.Values.Where(pair => pair.Name != "maintenance").ToValueList() })
                .ToValueList(),
        };

        var nodes = cib.Status.Nodes;
        return !nodes.Any(HasLapsed) ? cib : cib with
        {
            Status = cib.Status with { Nodes = nodes.Select(one => HasLapsed(one) ? Without(one) : one).ToValueList() },
        };
    }

    // Returns the cluster options that a running cluster determines itself.
    private static ValueList<AttributeSet> OverridesOf(Cib cib)
    {
        var values = new List<NameValue>();
        if (WatchdogPromise.ConfiguredTimeout(cib.Configuration) is not null)
        {
            // One node with a watchdog is enough to let resources start; a node without one stays unclean if it fails.
            // With too few votes left, no node can have one, but the resources must still be managed.
            var isThere = cib.Status.Nodes.Any(state => WatchdogPromise.Of(state) is not null)
                || !WatchdogPromise.ToleratesOneFailure(WatchdogPromise.VotesOf(cib));
            values.Add(new NameValue(OptionKeys.HaveWatchdog.Name, isThere ? "true" : "false"));
        }

        // Resources outlive a restart of the daemon, but their history does not. Only a probe finds them again.
        if (!OptionKeys.EnableStartupProbes.Of(cib.Configuration))
        {
            values.Add(new NameValue(OptionKeys.EnableStartupProbes.Name, "true"));
        }

        // The set with the ID cib-bootstrap-options takes precedence over the configuration file.
        return values.Count == 0 ? [] :
            [new() { Id = AttributeSets.BootstrapId, Score = Score.Infinity, Values = values.ToValueList() }];
    }

    // For the same reason, a resource is probed on every node on which it may run.
    private static Constraint WithProbes(Constraint constraint) =>
        constraint is LocationConstraint { ResourceDiscovery: "never", Score: { } score } location
        && !score.StartsWith('-') ? location with { ResourceDiscovery = null } : constraint;

    /// <summary>Returns the Unix time at which a member without a daemon counts as failed; null if the daemon is up or
    /// the node is not a member.</summary>
    public static long? GraceEndsAt(NodeState state) =>
        state is { IsMember: true, IsProcessUp: not true, Expected: "member", ProcessSince: > 0 }
            ? state.ProcessSince + DaemonGraceReport.SecondsOf(state)
            : null;

    /// <summary>Returns the Unix time from which a node that shut down cleanly or was fenced counts as offline,
    /// although its host is up; null for any other node. Until then it is pending, because its daemon may be
    /// joining.</summary>
    public static long? OfflineAt(NodeState state) =>
        state is { IsMember: true, IsProcessUp: not true, Expected: "down", Join: "pending", History.IsEmpty: true }
            ? state.ProcessSince + DaemonGraceSeconds
            : null;

    // A member whose daemon has exited or has not reported yet is treated as pending during the grace period.
    private static NodeState? NodeOf(NodeState state, Node? configured, bool isStartupFencing, long now)
    {
        if (state is { Expected: null, IsMember: not true })
        {
            return isStartupFencing
                ? null
                : state with { IsMember = false, IsProcessUp = false, Join = "down", Expected = "down" };
        }

        // Otherwise every start would wait for a probe on that node, for as long as its daemon stays stopped.
        if (OfflineAt(state) <= now)
        {
            return state with { IsMember = false, Join = "down" };
        }

        var read = state with { History = HistoryOf(state), Utilization = CapacitiesOf(state, configured) };
        return GraceEndsAt(state) is { } end && now < end
            ? read with { IsProcessUp = true, Join = "pending" }
            : read;
    }

    // Returns the node's utilization, including the capacities that agents measured and stored as node attributes.
    // Transient attributes override permanent ones.
    private static ValueList<AttributeSet> CapacitiesOf(NodeState state, Node? configured)
    {
        var measured = new Dictionary<string, NameValue>(StringComparer.Ordinal);
        foreach (var sets in (ReadOnlySpan<ValueList<AttributeSet>>)[configured?.Attributes ?? [], state.Attributes])
        {
            foreach (var set in sets)
            {
                foreach (var pair in set.Values)
                {
                    if (pair.Name.StartsWith(CibChange.CapacityPrefix, StringComparison.Ordinal))
                    {
                        var name = pair.Name[CibChange.CapacityPrefix.Length..];
                        measured[name] = new NameValue(name, pair.Value);
                    }
                }
            }
        }

        return measured.Count == 0
            ? state.Utilization
            : state.Utilization.Add(new AttributeSet
            {
                Score = Score.Infinity,
                Values = measured.Values.OrderBy(pair => pair.Name, StringComparer.Ordinal).ToValueList(),
            });
    }

    // A node that began to shut down but disappeared before stopping all its resources did not shut down cleanly: they
    // may still be running. Unmanaged resources do not count.
    private static NodeState MarkIncompleteShutdown(Cib cib, NodeState state) =>
        state is { IsMember: true, IsProcessUp: true } || !IsStopping(state)
        || !ActivityChecks.PossiblyRunning(state).Any(id => !MaintenanceRules.IsUnmanaged(cib, id, state.Name))
            ? state
            : state with
            {
                Attributes = state.Attributes.Select(set => set with
                {
                    Values = set.Values.Select(pair => pair.Name == Shutdown
                        ? pair with { Name = NodeStates.IncompleteShutdown } : pair).ToValueList(),
                }).ToValueList(),
            };

    private static bool IsStopping(NodeState state)
    {
        foreach (var set in state.Attributes)
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == Shutdown)
                {
                    return true;
                }
            }
        }

        return false;
    }

    // True if fencing is pending for an online member, as after a manual request. Such a node stops its resources by
    // itself. The scheduler must treat it as unclean, so that its stopped and its still running resources fail over
    // together, in constraint order.
    private static bool IsToBeFenced(Cib cib, NodeState state)
    {
        if (state is not { IsMember: true, IsProcessUp: true })
        {
            return false;
        }

        foreach (var record in cib.Status.Fencing)
        {
            if (record is { State: FencingState.Pending, Action: not "on" } && record.Target == state.Name)
            {
                return true;
            }
        }

        return false;
    }

    private static NodeState WithTerminateAttribute(NodeState state) => state with
    {
        Attributes = state.Attributes.Add(new AttributeSet { Values = [new NameValue("terminate", "true")] }),
    };

    private static ValueList<ResourceHistory> HistoryOf(NodeState state)
    {
        var known = new List<ResourceHistory>(state.History.Count);
        foreach (var history in state.History)
        {
            var hasClearedFailure = false;
            foreach (var entry in history.Entries)
            {
                hasClearedFailure |= IsClearedFailure(state, history.ResourceId, entry);
            }

            known.Add(hasClearedFailure
                ? history with
                {
                    Entries = history.Entries
                        .Where(entry => !IsClearedFailure(state, history.ResourceId, entry)).ToValueList(),
                }
                : history);
        }

        known.Sort((one, other) => string.CompareOrdinal(one.ResourceId, other.ResourceId));
        return known.ToValueList();
    }

    // A failure entry in the history is ignored once its fail count has been cleared.
    private static bool IsClearedFailure(NodeState state, string resourceId, HistoryEntry entry)
    {
        if (!entry.Id.EndsWith(FailureRecord, StringComparison.Ordinal))
        {
            return false;
        }

        var colon = resourceId.IndexOf(':', StringComparison.Ordinal);
        var name = string.Create(
            CultureInfo.InvariantCulture,
            $"fail-count-{(colon < 0 ? resourceId : resourceId[..colon])}#{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}");
        foreach (var set in state.Attributes)
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == name)
                {
                    return false;
                }
            }
        }

        return true;
    }

    private static ValueList<Constraint> ConstraintsOf(Cib cib)
    {
        var constraints = new List<Constraint>(cib.Configuration.Constraints.Count);
        constraints.AddRange(cib.Configuration.Constraints.Select(WithProbes));
        constraints.AddRange(RestartRequests.Bans(cib));
        constraints.AddRange(BansForPeer(cib));
        foreach (var move in cib.Status.Moves)
        {
            // For a promotable clone, a move applies to the promoted role, because the instances already run wherever
            // they can.
            var role = MovesByRole(cib.Configuration, move.ResourceId) ? "Promoted" : null;
            foreach (var (node, score) in move.ToNode is { } to
                ? [(to, "INFINITY")]
                : move.FromNodes.Select(node => (node, "-INFINITY")))
            {
                constraints.Add(new LocationConstraint
                {
                    Id = $"{LocationConstraints.MovePrefix}{move.ResourceId}-{node}",
                    Resource = move.ResourceId,
                    Node = node,
                    Score = score,
                    Role = role,
                });
            }
        }

        constraints.Sort((one, other) => string.CompareOrdinal(one.Id, other.Id));
        return constraints.ToValueList();
    }

    // The report outlasts the split by a moment.
    private static IEnumerable<Constraint> BansForPeer(Cib cib) =>
        from node in cib.Status.Nodes
        from resource in AttributeKeys.HeldByPeer.WordsOf(node)
        where cib.Status.Nodes.All(other => other.Name == node.Name || other.IsProcessUp != true)
        select new LocationConstraint
        {
            Id = LocationConstraints.HeldByPeerPrefix + resource, Resource = resource, Node = node.Name,
            Score = "-INFINITY",
        };

    private static bool MovesByRole(Configuration configuration, string resource)
    {
        foreach (var clone in configuration.Resources.OfType<Clone>())
        {
            if (clone.Id == resource)
            {
                return clone.IsPromotable;
            }
        }

        return false;
    }
}
