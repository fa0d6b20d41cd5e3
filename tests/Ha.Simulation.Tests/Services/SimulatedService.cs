namespace Ha.Simulation.Tests.Services;

/// <summary>Something that is wrong with a service on one host.</summary>
public enum ServiceFault
{
    /// <summary>The process answers no request until it is restarted.</summary>
    Hang,

    /// <summary>The program does not exist. A running process is not affected.</summary>
    MissingProgram,

    /// <summary>The service answers with errors, as with a bad release or without its database.</summary>
    Errors,

    /// <summary>Requests from other hosts are dropped.</summary>
    Firewall,

    /// <summary>The check itself cannot run.</summary>
    BrokenCheck,

    /// <summary>The host has no BGP session.</summary>
    NoSession,

    /// <summary>The host has a session, but does not export the route.</summary>
    NoExport,

    /// <summary>The balancer reaches none of its servers.</summary>
    NoServers,

    /// <summary>Requests from other nodes are dropped, and those from clients are not.</summary>
    AdmitsOnlyClients,

    /// <summary>The host's switch port drops large packets, so its answers and its checks of others stall.</summary>
    SmallMtu,
}

/// <summary>The ground truth about one service with the address <c>vip</c>: whether a client would be served.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="warmUp">The first value of <see cref="WarmUp"/>.</param>
internal sealed class SimulatedService(SimulatedCluster cluster, TimeSpan warmUp)
{
    public const string Address = "vip", Application = "app", BalancerId = "web";

    /// <summary>The application rejects a check of this path.</summary>
    public const string MistypedPath = "/mistyped";

    /// <summary>The current faults, each with the time at which it began.</summary>
    public Dictionary<(string Host, ServiceFault Fault), TimeSpan> Faults { get; } = [];

    /// <summary>True if the application answers the check with a status such as 401.</summary>
    public bool RejectsCheck { get; set; }

    /// <summary>True if it answers so only when another node checks it.</summary>
    public bool RejectsOtherNodes { get; set; }

    /// <summary>The digests of the application's files on every host.</summary>
    public string Program { get; set; } = "";

    /// <summary>The directory in which the running application keeps data on its host; null for none.</summary>
    public string? LocalState { get; set; }

    /// <summary>True if clients send requests all the time.</summary>
    public bool HasClients { get; set; } = true;

    /// <summary>True if another machine gets the packets for the address.</summary>
    public bool HasDuplicateAddress { get; set; }

    /// <summary>True if another machine has the virtual IP too, and no node's neighbor entry leads there.</summary>
    public bool HasUnusedDuplicate { get; set; }

    /// <summary>The time from a start until the application answers.</summary>
    public TimeSpan WarmUp { get; set; } = warmUp;

    /// <summary>Every start by the cluster, in order.</summary>
    public List<(string Resource, string Host, TimeSpan At)> Starts { get; } = [];

    public string? Holder => cluster.World.WhereIs(Address) is [var only] ? only : null;

    public bool ServesClients => Holder is { } host && AnswersOn(host) && !HasDuplicateAddress
        && !Has(host, ServiceFault.Firewall, ServiceFault.NoSession, ServiceFault.NoExport, ServiceFault.SmallMtu);

    public bool Has(string host, params ServiceFault[] any) =>
        Array.Exists(any, one => Faults.ContainsKey((host, one)));

    /// <summary>True if a request from the host itself succeeds.</summary>
    public bool AnswersOn(string host) => !Has(host, ServiceFault.Hang, ServiceFault.Errors, ServiceFault.NoServers)
        && (cluster.World[host].Running.Contains(BalancerId) || (cluster.World[host].Running.Contains(Application)
            && cluster.Scheduler.Now - Starts.FindLast(one => one.Resource == Application).At >= WarmUp));
}
