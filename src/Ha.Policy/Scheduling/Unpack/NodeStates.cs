using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Determines each node's state: online, unclean, pending, shutting down, standby or maintenance. Source:
/// Pacemaker Explained, "Node state".</summary>
internal static class NodeStates
{
    /// <summary>The attribute that marks a node that disappeared during shutdown, before it had stopped all its
    /// resources. Used only in a running cluster.</summary>
    public const string IncompleteShutdown = "shutdown-cut-short";

    /// <summary>Reads the states of all nodes and the relevant operation histories.</summary>
    public static void Read(PolicyRun run, HistoryReading histories)
    {
        foreach (var state in run.Cib.Status.Nodes)
        {
            if (Find(run, state) is { } node)
            {
                ReadState(run, node, state);
            }
        }

        // Read the histories in repeated passes, because a remote node's history can be read only after other histories
        // show that its connection is up.
        while (histories.ReadRound(isLast: false))
        {
        }

        histories.ReadRound(isLast: run.Options.IsFencingEnabled);
        histories.Finish();
        foreach (var node in run.Nodes)
        {
            if (!node.IsRemoteKind)
            {
                continue;
            }

            if (node.IsShuttingDown && node.RemoteResource is { } connection)
            {
                connection.NextRole = Role.Stopped;
                connection.NextRoleReason = PacemakerReasons.RemoteShutdown;
            }

            if (!node.IsHistoryRead)
            {
                ReadRemoteState(node);
            }
        }
    }

    /// <summary>Returns the node that a status entry belongs to; null if the node is unknown.</summary>
    public static PolicyNode? Find(PolicyRun run, NodeState state) =>
        (state.Id.Length > 0 ? run.FindNodeById(state.Id) : null)
        ?? (state.Name.Length > 0 ? run.FindNode(state.Name) : null);

    /// <summary>Derives a remote or guest node's state from its connection and container.</summary>
    public static void ReadRemoteState(PolicyNode node)
    {
        if (node.RemoteResource is not { } connection)
        {
            node.IsOnline = false;
            return;
        }

        var launcher = connection.Launcher;
        var host = launcher?.ActiveOn.Count == 1 ? launcher.ActiveOn[0] : null;
        if (connection.Role == Role.Started)
        {
            node.IsOnline = true;
            node.IsShuttingDown |= connection.NextRole == Role.Stopped;
        }

        if (launcher is { HasFailed: true })
        {
            node.IsOnline = false;
            node.NeedsRemoteReset = true;
        }
        else if (connection.HasFailed)
        {
            node.IsOnline = false;
        }
        else if (connection.Role == Role.Stopped || launcher?.Role == Role.Stopped)
        {
            node.IsOnline = false;
            node.NeedsRemoteReset = false;
        }
        else if (host is { IsOnline: false, IsUnclean: true })
        {
            node.IsOnline = false;
            node.NeedsRemoteReset = true;
        }
    }

    /// <summary>Applies the transient attributes of a remote or guest node.</summary>
    public static void ReadRemoteAttributes(PolicyRun run, PolicyNode node, NodeState state)
    {
        NodeReading.AddTransient(run, node, state);
        node.IsShuttingDown |= IsShutdownRequested(node);
        node.IsStandby |= BooleanText.Parse(node.Attribute(AttributeName.Standby), false);
        node.IsInMaintenance |= BooleanText.Parse(node.Attribute(AttributeName.Maintenance), false)
            || node.RemoteResource is { IsManaged: false };
        if (!BooleanText.Parse(node.Attribute("resource-discovery-enabled"), true)
            && !(node.IsRemote && !run.Options.IsFencingEnabled))
        {
            node.IsDiscoveryEnabled = false;
        }
    }

    private static void ReadState(PolicyRun run, PolicyNode node, NodeState state)
    {
        node.State = state;
        node.IsUnclean = false;
        node.IsUnseen = false;
        if (node.IsRemoteKind)
        {
            node.WasRemoteFenced = state.IsRemoteFenced;
            return;
        }

        NodeReading.AddTransient(run, node, state);
        node.IsStandby |= BooleanText.Parse(node.Attribute(AttributeName.Standby), false);
        node.IsInMaintenance |= BooleanText.Parse(node.Attribute(AttributeName.Maintenance), false);
        if (IsShutdownRequested(node))
        {
            node.IsShuttingDown = true;
        }
        else if (state.Expected == "member")
        {
            node.IsExpectedUp = true;
        }

        node.IsOnline = node.Configured?.Kind != NodeKind.Ping
            && (run.Options.IsFencingEnabled
                ? IsOnlineWithFencing(run, node, state)
                : IsOnlineWithoutFencing(run, node, state));
        if (node.IsOnline && !run.HasQuorum && run.Options.NoQuorum == QuorumPolicy.Fence)
        {
            FencingRequests.Add(run, node, PacemakerReasons.NoQuorum, false);
        }
    }

    private static bool IsOnlineWithoutFencing(PolicyRun run, PolicyNode node, NodeState state)
    {
        if (state.IsMember is not true)
        {
            return false;
        }

        if (run.IsLive && (state.IsProcessUp is not true || state.Join != "member"))
        {
            SetPending(run, node);
            return true;
        }

        if (state.IsProcessUp is true)
        {
            return state.Join == "member";
        }

        if (node.IsExpectedUp)
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerDown, false);
        }

        return false;
    }

    private static bool IsOnlineWithFencing(PolicyRun run, PolicyNode node, NodeState state)
    {
        var (isMember, isUp) = (state.IsMember is true, state.IsProcessUp is true);
        var isTerminating = IsTerminationRequested(node);
        if (node.IsShuttingDown)
        {
            return isUp;
        }

        if (state.IsMember is null)
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerUnseen, false);
        }
        else if (state.Join == "banned")
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerRejected, false);
        }
        else if (!isTerminating && state.Expected is null or "down")
        {
            ReadUnexpected(run, node, state);
        }
        else if (isTerminating && state.Join == "down" && !isMember && !isUp)
        {
            return false;
        }
        else if (!isMember)
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerLeft, true);
        }
        else if (!isUp)
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerProcessGone, false);
        }
        else if (isTerminating)
        {
            FencingRequests.Add(run, node, PacemakerReasons.FencingRequested, false);
        }
        else if (state.Join is "pending" or "down")
        {
            SetPending(run, node);
        }
        else if (state.Join != "member")
        {
            FencingRequests.Add(run, node, PacemakerReasons.PeerUnknown, false);
        }

        return isMember;
    }

    // Marks a member without a running daemon as pending. In a running cluster the daemon is assumed to be restarting,
    // so the node is treated as in maintenance mode. Its resources and their dependents keep running, and nothing moves
    // to or from it. A node that was stopping its resources for shutdown or fencing is treated as in standby instead.
    private static void SetPending(PolicyRun run, PolicyNode node)
    {
        var keepsRunning = run.IsLive && node.Attribute(IncompleteShutdown) is null
            && !run.Cib.Status.Fencing.Any(record =>
            record is { State: FencingState.Pending, Action: not "on" } && record.Target == node.Name);
        node.IsPending = true;
        node.IsInMaintenance |= keepsRunning;
        node.IsStandby |= !keepsRunning;
    }

    // Handles a node that was not expected to be up. If it is in the membership or its daemon is running, it is treated
    // as still joining.
    private static void ReadUnexpected(PolicyRun run, PolicyNode node, NodeState state)
    {
        if (IsPendingTooLong(run, state))
        {
            FencingRequests.Add(run, node, PacemakerReasons.JoinTimeout, false);
        }
        else if (state.IsMember is true || state.IsProcessUp is true)
        {
            node.IsStandby = true;
            node.IsPending = true;
        }
    }

    private static bool IsPendingTooLong(PolicyRun run, NodeState state)
    {
        if (run.Options.NodePendingTimeoutMs <= 0 || state.IsMember is not true || state.IsProcessUp is true)
        {
            return false;
        }

        var endsAt = Math.Max(1, state.MemberSince) + (run.Options.NodePendingTimeoutMs / 1000);
        if (run.Now >= endsAt)
        {
            return true;
        }

        run.Recheck(endsAt, "pending node timeout");
        return false;
    }

    private static bool IsShutdownRequested(PolicyNode node) =>
        node.Attribute("shutdown") is { } value && value != "0";

    // True if the node's "terminate" attribute requests fencing. The value is either a boolean or the Unix time of the
    // request.
    private static bool IsTerminationRequested(PolicyNode node)
    {
        var value = node.Attribute("terminate");
        return BooleanText.Parse(value, false)
            || (long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var at) && at > 0);
    }
}
