using Ha.Api.Replies;

namespace Ha.Tests.Node.OpenApi;

/// <summary>A stable route of the API. deploy/openapi.json is generated from this table and the reply types.</summary>
/// <param name="Replies">The types of a successful reply; none if it is not JSON.</param>
internal sealed record ApiOperation(string Method, string Path, string Id, string Summary, params Type[] Replies)
{
    private static readonly ApiParameter s_past = new("atMs", "integer", "Answer for this past time, in Unix milliseconds");
    private static readonly ApiParameter s_at = new("at", "string", "Answer for this past time, written as for 'ha why --at'");

    private static readonly ApiParameter s_plan =
        new("plan", "string", "Refuse the change unless its actions are those of the dry run that returned this value");

    private static readonly ApiParameter[] s_change =
    [
        new("dryRun", "boolean", "Return the plan, and change nothing"),
        new("expectRevision", "integer", "Refuse the change unless this is the current revision"),
        new("remove", "string", "The resources that may be stopped and deleted, separated by commas"),
        new("accept", "string", "The codes of the findings that are accepted, separated by commas"),
        new("yes", "boolean", "Accept side effects, but no deletion and no danger"), s_plan,
    ];

    /// <summary>The routes that serve only the ha command and the agents' tools.</summary>
    public static IReadOnlyList<string> Internal { get; } =
        ["GET /v1/cib", "POST /v1/change", "POST /v1/command", "POST /v1/tool", "POST /v1/hosts"];

    /// <summary>The query parameters that only those routes read.</summary>
    public static IReadOnlyList<string> InternalQuery { get; } = ["allow string", "namesRemovals boolean"];

    public static IReadOnlyList<ApiOperation> All { get; } =
    [
        new("GET", "/v1/status", "getStatus", "Get the status", typeof(StatusReply))
        {
            Query =
            [
                new("after", "string", "Wait until the status differs from the reply that had this token"),
                new("usage", "boolean", "Add the memory and CPU usage of this node's resources"), s_past, s_at,
            ],
        },
        new("GET", "/v1/why/{name}", "explain", "Explain the state of a resource or node", typeof(WhyReply))
        {
            Query =
            [
                new("on", "string", "Explain why the resource is or is not on this node"),
                new("promoted", "boolean", "Explain the promoted role"), s_past, s_at,
            ],
        },
        new("GET", "/v1/resources/{name}", "getResource", "Get the details of a resource", typeof(ResourceDetailsReply)),
        new("GET", "/v1/nodes/{name}", "getNode", "Get the details of a node", typeof(NodeDetailsReply)),
        new("GET", "/v1/logs/{name}", "getLogs", "Get a resource's journal from all nodes. Needs operator", typeof(LogsReply))
        {
            Query =
            [
                new("node", "string", "Read only this node's journal"),
                new("since", "string", "Only lines from this time on, written as for 'ha logs --since'"),
                new("until", "string", "Only lines up to this time"),
                new("lines", "integer", "The number of lines, at most 1000"),
                new("failure", "boolean", "Return only the service's own lines before its last failure"),
            ],
        },
        new("GET", "/v1/events", "listEvents", "List events", typeof(EventsReply))
        {
            Query =
            [
                new("after", "integer", "Continue from the field last of an earlier reply"),
                new("wait", "boolean", "Wait for a new event"),
                new("since", "string", "Only events from this time on, written as for 'ha events --since'"),
                new("sinceMs", "integer", "Only events of this many milliseconds before now"),
                new("incidents", "boolean", "Return the timeline of each outage instead of the events"),
                new("node", "string", "Only events of this node"),
                new("resource", "string", "Only events of this resource"),
                new("kind", "string", "Only events of this kind"),
                new("transition", "string", "Only events of this transition"),
            ],
        },
        new("GET", "/v1/fencing", "listFencing", "List the fencing history", typeof(FenceHistoryReply)),
        new("GET", "/v1/configuration", "getConfiguration", "Get the configuration file", typeof(ClusterFileReply)),
        new("POST", "/v1/configuration", "applyConfiguration", "Apply a configuration file. Needs admin, except for a dry run",
            typeof(ChangeReply), typeof(PlanReply)) { Query = s_change, Body = "text/plain" },
        new("GET", "/v1/revisions", "listRevisions", "List the revisions", typeof(RevisionsReply)),
        new("GET", "/v1/revisions/{revision}", "getRevision", "Get the encoded configuration of a revision", typeof(ConfigurationReply)),
        new("GET", "/v1/revisions/{revision}/changes", "getChanges", "Compare a revision with the preceding one", typeof(PlanReply)),
        new("POST", "/v1/revisions/{revision}/rollback", "rollBack", "Apply a revision again. Needs admin, except for a dry run",
            typeof(ChangeReply), typeof(PlanReply)) { Query = s_change },
        new("POST", "/v1/act", "act", "Run a command that changes the cluster, given as its words. Needs the command's role",
            typeof(ChangeReply), typeof(PlanReply)) { Query = [s_plan], Body = "application/json" },
        new("GET", "/v1/procedures", "listProcedures", "List the running and recent procedures", typeof(ProceduresReply)),
        new("POST", "/v1/procedures", "requestProcedure", "Start, cancel or continue a procedure. Needs admin, except for a dry run",
            typeof(ProcedureAnswer)) { Body = "application/json", Request = typeof(ProcedureRequest) },
        new("GET", "/v1/settled", "waitUntilSettled", "Wait until the cluster is idle, or respond with 408", typeof(CibReply))
        {
            Query = [new("index", "integer", "Also wait for the change whose reply had this index")],
        },
        new("GET", "/v1/loss", "predictLoss", "Predict the loss of hosts from the present state", typeof(LossReply))
        {
            Query = [new("nodes", "string", "The hosts that fail, separated by commas")],
        },
        new("GET", "/v1/rehearsal", "getRehearsal", "Get the state of the last failure simulation", typeof(RehearsalStateReply)),
        new("POST", "/v1/rehearsal", "startRehearsal", "Start a failure simulation. Needs operator", typeof(RehearsalStateReply))
        {
            Query = [new("runs", "integer", "The number of runs; 300 by default")],
        },
        new("GET", "/v1/access", "getAccess", "Get the caller's name and role", typeof(AccessReply)),
        new("GET", "/metrics", "getMetrics", "Get the Prometheus metrics, if they are enabled"),
    ];

    public IReadOnlyList<ApiParameter> Query { get; init; } = [];

    /// <summary>The media type of the request's body; empty if it has none.</summary>
    public string Body { get; init; } = "";

    /// <summary>The type of a JSON body.</summary>
    public Type Request { get; init; } = typeof(string[]);
}

internal sealed record ApiParameter(string Name, string Type, string Description);
