using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Actors.Readiness;

/// <summary>Decides what the other nodes' checks of an address mean for this node's readiness. Pure
/// functions.</summary>
/// <remarks>If only those checks fail, the address leaves its node. If they fail on the next node too, it tries one
/// more, and then returns to the first. The cause is then outside the nodes, or it is the checking node that the
/// address has moved to. In the second case, the first node was serving its clients.</remarks>
internal static class ReachRules
{
    private const int MaxNodesTried = 3;

    // The scheduler needs less to move the address, so a constraint must be keeping it here.
    private static readonly TimeSpan s_leaveTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns the endpoints of an address that other nodes check, with their combined results.</summary>
    public static IEnumerable<(ServiceEndpoint Endpoint, ServiceRun? Run, string State, string Reason)> ResultsFor(
        Cib cib, string address) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        where endpoint.AddressResource == address && endpoint.IsRemote
        let result = RemoteChecks.Of(cib, endpoint)
        select (endpoint, RemoteChecks.RunOf(cib, endpoint), result.State, result.Reason);

    /// <summary>Returns an endpoint that is unreachable on this node for a reason that a move may cure.</summary>
    public static (ServiceEndpoint? Endpoint, string Reason) FailureOn(Cib cib, string self, string address) =>
        ResultsFor(cib, address)
            .Where(one => one.Run?.Node == self && one.State == RemoteChecks.Unreachable
                && HolderFinding.Of(cib, one.Endpoint, one.Run) is not { Verdict: HolderFinding.Duplicate })
            .Select(one => ((ServiceEndpoint?)one.Endpoint, one.Reason)).FirstOrDefault((null, ""));

    /// <summary>Returns the entry of a standby that fails to reach a service which another node reaches, or
    /// null.</summary>
    public static ResourceReadiness? OfFailingChecker(ReadinessInput input) => (
        from one in input.IsStopped ? ResultsFor(input.Cib, input.Primitive.Id) : []
        let own = RemoteChecks.Report.Of(input.Node)?.GetValueOrDefault(one.Endpoint.Key)
        where own is { FailsAlone: true } && own.Reached == one.Endpoint.Target
        select ResourceReadiness.NotReady($"its check of {one.Endpoint.Resource} fails, and another node's did not: {own.Reason}")
            with { FailsCheck = true }).FirstOrDefault();

    /// <summary>Returns the entry of an address on a node whose own network has a fault, or null.</summary>
    public static ResourceReadiness? OfOwnNetwork(ReadinessInput input) =>
        VirtualAddresses.Of(input.Cib.Configuration.WithTemplate(input.Primitive))
            .Select(address => FaultOf(input.Cib, input.Self, address)).FirstOrDefault(one => one is not null)
            is { } fault ? new(ReadinessStates.NotReady, fault, MustLeave: true) : null;

    /// <summary>Returns the state after an observation.</summary>
    public static ReadinessState After(ReadinessState state, ReadinessInput input, TimeSpan now)
    {
        // A problem that this node knows of explains the failure, and so does one that has only just ended.
        if (input is not { Unreachable: { } failure, Found.Readiness.IsNotReady: false }
            || state.Damping.IsChanging(input.Found, now))
        {
            return WithoutFailure(state with { UnreachableSince = null, HasRequestedReturn = false }, input);
        }

        var since = state.UnreachableSince ?? now;
        var isNew = now - since >= Damping.ReportDelay && state.Unreachable is null or { IsFromLastRun: true };
        var finding = isNew ? Finding(input, failure) : state.Unreachable;
        return state with { UnreachableSince = since, Unreachable = finding };
    }

    /// <summary>Returns the node to which the address must now return, or null.</summary>
    public static string? ReturnTarget(ReadinessState state, ReadinessInput input, TimeSpan now)
    {
        if (state is not { HasRequestedReturn: false, UnreachableSince: { } since, Unreachable: { } own }
            || own is { IsFirstTried: true } or { IsFromLastRun: true }
            || (own.MustLeave && now - since < Damping.ReportDelay + s_leaveTime) || !input.Cib.Status.Moves.IsEmpty)
        {
            return null;
        }

        return Others(input).FirstOrDefault(node =>
            ResourceReadiness.Of(node, input.Primitive.Id) is { IsStillUnreachable: true, IsFirstTried: true })?.Name;
    }

    // Lost pings alone move nothing, because the fault may be the third party's.
    private static string? FaultOf(Cib cib, string self, IPAddress address) =>
        PacketLossReport.IsAtFault(cib, self) ? "it loses packets to all other nodes"
        : ThirdPartyReport.Of(cib.Status.Find(self)) is not { } own
            || !ThirdPartyReport.StillWithGateway(cib, own).Any() ? null
        : Standings.FaultOf(own, ThirdPartyReport.OfRunning(cib).Select(one => one.Report), address) switch
        {
            NetworkFault.NoAddress => "it has lost its link or its own address in that subnet",
            NetworkFault.NoRoute => $"it has lost its {(address.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4")} default route",
            NetworkFault.GatewaySilent or NetworkFault.Isolated =>
                "its gateway has stopped answering it, and no client was served",
            _ => null,
        };

    private static ResourceReadiness Finding(ReadinessInput input, string failure)
    {
        var own = ResourceReadiness.Of(input.Node, input.Primitive.Id);
        var others = Others(input).Select(node => ResourceReadiness.Of(node, input.Primitive.Id)).ToList();
        var tried = others.Append(own).Count(one => one.IsStillUnreachable);
        var mayTryAnother = !own.IsStillUnreachable && tried + 1 < MaxNodesTried
            && others.Exists(one => one.State == ReadinessStates.Ready);
        return new ResourceReadiness(
            ReadinessStates.NotReady, failure, MustLeave: tried == 0 || mayTryAnother, IsStillUnreachable: true,
            IsFirstTried: tried == 0 || own is { IsStillUnreachable: true, IsFirstTried: true });
    }

    private static ReadinessState WithoutFailure(ReadinessState state, ReadinessInput input)
    {
        if (state.Unreachable is not { } known)
        {
            return state;
        }

        var results = ResultsFor(input.Cib, input.Primitive.Id).ToList();
        var isReached = results.TrueForAll(one => one.State is RemoteChecks.Verified or RemoteChecks.NotVerified)
            && results.Exists(one => one.State == RemoteChecks.Verified
                || HolderFinding.Of(input.Cib, one.Endpoint, one.Run) is { Verdict: HolderFinding.Serves });
        if (results.Count == 0 || (isReached && results.TrueForAll(one => one.Run?.Node == input.Self)))
        {
            return state with { Unreachable = null };
        }

        var stopped = known with
        {
            MustLeave = false, IsFromLastRun = true, IsStillUnreachable = known.IsStillUnreachable && !isReached,
        };
        return input.IsStopped ? state with { Unreachable = stopped } : state;
    }

    private static IEnumerable<NodeState> Others(ReadinessInput input) =>
        input.Cib.Status.Nodes.Where(node => node.Name != input.Self);
}
