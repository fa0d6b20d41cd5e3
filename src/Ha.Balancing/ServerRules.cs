using Ha.InformationBase.Checks;
using Ha.InformationBase.Readiness;
using Ha.Resources.Checks;
using Ha.Resources.Readiness;

namespace Ha.Balancing;

/// <summary>Whether a server gets new connections. The lowercase names are shown to users and stored in
/// reports.</summary>
internal enum ServerState
{
    In,

    /// <summary>The first result of its check is not known yet.</summary>
    Checking,

    /// <summary>Its check fails, but its host answers.</summary>
    Failing,

    /// <summary>Its host does not answer, or packets cannot be sent to it.</summary>
    Unreachable,

    /// <summary>An administrator drained it, or its weight is 0.</summary>
    Drained,

    /// <summary>The cluster is about to stop it.</summary>
    Stopping,

    /// <summary>Its resource has failed or does not run on its node.</summary>
    Stopped,

    /// <summary>Its node has left the cluster.</summary>
    Offline,

    /// <summary>It is the fallback server, and another server is in.</summary>
    Standby,
}

/// <summary>How the kernel would send a packet to a server.</summary>
internal enum ServerRoute
{
    /// <summary>The server is on a directly connected network.</summary>
    OnLink,

    /// <summary>The address belongs to this host.</summary>
    Local,

    /// <summary>The packet goes to a gateway.</summary>
    Gateway,

    /// <summary>There is no route.</summary>
    None,
}

/// <summary>A server with its state.</summary>
/// <param name="Reason">Why it is not in; empty if it is.</param>
internal sealed record ServerStatus(Server Server, ServerState State = ServerState.In, string Reason = "")
{
    /// <summary>True if the server is this host.</summary>
    public bool IsLocal { get; init; }

    public ServerStatus Out(ServerState state, string reason) => this with { State = state, Reason = reason };
}

/// <summary>The outcome of a server's checks so far.</summary>
/// <param name="IsGood">True if the server counts as healthy.</param>
/// <param name="InARow">The number of consecutive results that contradict <paramref name="IsGood"/>.</param>
/// <param name="Silent">The number of consecutive checks that the host did not answer.</param>
/// <param name="Failure">The reason of the last failure.</param>
/// <param name="WhyUnchecked">Why the last check of a healthy server could not run; null if it ran.</param>
internal sealed record ServerHealth(bool IsGood, int InARow, int Silent, string Failure, string? WhyUnchecked = null);

/// <summary>Decides which servers get new connections, and which keep their existing ones.</summary>
internal static class ServerRules
{
    /// <summary>The readiness of a balancer that has not checked its servers.</summary>
    public static Observation NotRunning { get; } =
        new(ResourceReadiness.Unknown("the balancer does not run there")) { Interval = Observation.ShortInterval };

    /// <summary>Returns whether a director with these servers could serve clients.</summary>
    public static Observation ReadinessOf(List<ServerStatus> servers) => NotRunning with
    {
        Readiness = servers.Exists(one => one.State == ServerState.In) ? ResourceReadiness.Ready
            : ResourceReadiness.NotReady("the balancer has no backend server in service") with { MustLeave = true },
        Spread = servers.Max(one => one.Server.Check?.Interval + one.Server.Check?.Timeout) ?? TimeSpan.Zero,
    };

    /// <summary>Returns the health after one more result. The first result takes effect at once.</summary>
    public static ServerHealth Update(ServiceCheck check, ServerHealth? before, ProbeResult result)
    {
        if (result.IsNotRun && before is { IsGood: true })
        {
            return before with { WhyUnchecked = result.Failure };
        }

        before ??= new ServerHealth(result.IsGood, 0, 0, "");
        var next = new RiseAndFall(before.IsGood, before.InARow).After(result.IsGood, check.Rise, check.Fall);
        return new ServerHealth(
            next.IsGood, next.InARow,
            result.IsUnreachable ? Math.Min(before.Silent + 1, SilentRuns(check)) : 0,
            result.IsGood || (result.IsUnreachable && before.Silent > 0) ? before.Failure : result.Failure);
    }

    /// <summary>Returns a message if a server stays in although its check cannot run; otherwise empty.</summary>
    public static string CheckProblem(IEnumerable<ServerHealth?> servers) =>
        servers.Select(health => health?.WhyUnchecked).OfType<string>().FirstOrDefault() is { } reason
            ? $"backend servers stay in service even if they fail, until their health check can run again: {reason}" : "";

    /// <summary>Returns the pause before a server's next check.</summary>
    public static TimeSpan PauseAfter(ServiceCheck check, ServerHealth health) =>
        health is { IsGood: true, InARow: > 0 } ? check.RetryInterval ?? check.Interval : check.Interval;

    /// <summary>Takes out a server that has weight 0 or that an administrator has drained.</summary>
    public static ServerStatus WithDrain(ServerStatus status, bool isDrained) =>
        status.State is ServerState.Offline ? status
        : isDrained ? status.Out(ServerState.Drained, "an administrator drained this backend server (took it out of the load balancer's rotation)")
        : status.Server.Weight == 0 ? status.Out(ServerState.Drained, "the backend server's weight is 0")
        : status;

    /// <summary>Applies the health checks and routes to the servers that are otherwise in, and appends the fallback
    /// server.</summary>
    /// <param name="healthOf">Returns the health of a server that has a check; null before its first result.</param>
    public static List<ServerStatus> Decide(
        Balancer balancer, IEnumerable<ServerStatus> servers, Func<Server, ServerHealth?> healthOf,
        Func<Server, ServerRoute> routeOf)
    {
        var decided = servers.Select(status => Decide(balancer, status, healthOf, routeOf)).ToList();
        if (balancer.Fallback is { } target && !decided.Exists(status => target.Equals(status.Server.Target)))
        {
            var fallback = Decide(
                balancer, new ServerStatus(new Server(Balancer.FallbackName, target, 1, null)), healthOf, routeOf);
            decided.Add(fallback.State == ServerState.In && decided.Exists(status => status.State == ServerState.In)
                ? fallback.Out(ServerState.Standby, "it is the spare server (setting 'fallback'), which is not needed while a regular backend server is available") : fallback);
        }

        return decided;
    }

    /// <summary>True if existing connections stay with the server.</summary>
    /// <remarks>A TCP connection cannot move, so it is ended only if its host is gone and the client would otherwise
    /// wait for a timeout. A UDP flow can move, and would never end while its client keeps sending.</remarks>
    public static bool KeepsFlows(Balancer balancer, ServerState state) => balancer.IsUdp
        ? KeepsClients(state) : state is not (ServerState.Unreachable or ServerState.Offline);

    /// <summary>True if persistence still assigns clients to the server.</summary>
    public static bool KeepsClients(ServerState state) => state is ServerState.In or ServerState.Checking;

    /// <summary>True if a result makes the server unreachable unless its host answers a ping. A server whose accept
    /// queue is full ignores checks, but its open connections must not be reset.</summary>
    public static bool NeedsPing(ServiceCheck check, ServerHealth? before, ServerHealth after) =>
        after.Silent >= SilentRuns(check) && after.Silent != before?.Silent;

    // The number of unanswered checks after which a server is unreachable. An overloaded server drops new connections
    // but serves the open ones, so those are reset only after 10 s.
    private static int SilentRuns(ServiceCheck check)
    {
        var retries = (check.Fall - 1) * (check.Timeout + (check.RetryInterval ?? check.Interval));
        var remaining = (TimeSpan.FromSeconds(10) - retries - check.Timeout) / (check.Timeout + check.Interval);
        return check.Fall + Math.Max(0, (int)Math.Ceiling(remaining));
    }

    private static ServerStatus Decide(
        Balancer balancer, ServerStatus status, Func<Server, ServerHealth?> healthOf, Func<Server, ServerRoute> routeOf)
    {
        var route = status.Server.Target is null ? ServerRoute.None : routeOf(status.Server);
        status = status with { IsLocal = route == ServerRoute.Local };
        if (status.State != ServerState.In)
        {
            return status;
        }

        if (route == ServerRoute.None || (route == ServerRoute.Gateway && balancer.Forward == Forwarding.Direct))
        {
            return status.Out(
                ServerState.Unreachable, route == ServerRoute.None ? "the load balancer's host has no route to this backend server"
                    : "this backend server is behind a router, but a load balancer with forward = direct (direct routing) can reach only servers on its own network");
        }

        return status.Server.Check is not { } check ? status : healthOf(status.Server) switch
        {
            null => status.Out(ServerState.Checking, "the backend server's first health check has not finished yet"),
            { IsGood: true } => status,
            var health => status.Out(
                health.Silent >= SilentRuns(check) ? ServerState.Unreachable : ServerState.Failing, health.Failure),
        };
    }
}
