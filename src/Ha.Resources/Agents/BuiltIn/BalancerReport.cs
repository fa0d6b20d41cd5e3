using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>The state of a load balancer on one host. In a cluster, each node publishes it as JSON in a node attribute,
/// so fields may be added, but never changed or removed.</summary>
/// <param name="Id">The balancer's name.</param>
/// <param name="Node">The host that reports.</param>
/// <param name="Listen">The service, as ADDRESS:PORT/PROTOCOL.</param>
/// <param name="Forward">One of "direct", "nat" and "full-nat".</param>
/// <param name="Active">True if the host has the address, and so receives the clients' traffic.</param>
/// <param name="Problem">Why the host cannot forward traffic as configured; empty if it can.</param>
public sealed record BalancerReport(
    string Id, string Node, string Listen, string Forward, bool Active, string Problem,
    IReadOnlyList<BalancerServerReport> Servers)
{
    /// <summary>The prefix of the meta attribute that drains a server. The server's name follows it.</summary>
    public const string DrainedPrefix = "drained-";

    private const string AttributePrefix = "#balancer-";

    /// <summary>The agent of load balancers.</summary>
    public static AgentName Agent { get; } = new("ha", null, "balancer");

    /// <summary>Returns the name of the node attribute with a balancer's report.</summary>
    public static string AttributeOf(string balancer) => AttributePrefix + balancer;

    /// <summary>Returns the balancer whose report a node attribute holds; null for any other attribute.</summary>
    public static string? BalancerOf(string attribute) =>
        attribute.StartsWith(AttributePrefix, StringComparison.Ordinal) ? attribute[AttributePrefix.Length..] : null;

    /// <summary>Returns the balancers of a configuration, completed by their templates.</summary>
    public static IEnumerable<Primitive> Configured(Configuration configuration) => configuration.Resources
        .SelectMany(ResourceTree.PrimitivesOutsideBundles)
        .Select(one => one.TemplateId is null ? one
            : configuration.Templates.FirstOrDefault(template => template.Id == one.TemplateId)?.Complete(one) ?? one)
        .Where(one => one.Agent == Agent);

    /// <summary>Returns a balancer's reports from the nodes whose daemon is running, sorted by node.</summary>
    public static IEnumerable<BalancerReport> Published(Cib cib, string balancer) => cib.Status.Nodes
        .Where(node => node is { IsMember: true, IsProcessUp: true } && !node.History.Any(
            history => history.ResourceId == balancer && ActivityChecks.Of(history) == Activity.Stopped))
        .OrderBy(node => node.Name, StringComparer.Ordinal)
        .Select(node => Parse(node.Attributes.EffectiveValue(AttributeOf(balancer))))
        .OfType<BalancerReport>();

    /// <summary>Returns the value of the node attribute.</summary>
    public string ToText() => JsonSerializer.Serialize(this, BalancerReportJson.Default.BalancerReport);

    /// <summary>True if no server gets new connections, not even the fallback server.</summary>
    public bool HasNoServer() => Servers.All(server => server.State != BalancerServerReport.In);

    /// <summary>Reads the value of the node attribute; null if it is missing or invalid.</summary>
    public static BalancerReport? Parse(string? text) =>
        JsonRecords.Parse(text, BalancerReportJson.Default.BalancerReport) is { } report
        && report.Servers.All(server => server is not null) ? report : null;
}

/// <summary>A server of a load balancer.</summary>
/// <param name="Address">ADDRESS:PORT; empty if a node has no suitable address.</param>
/// <param name="State">"in" if the server gets new connections. Otherwise one of "checking", "failing", "unreachable",
/// "drained", "stopping", "stopped", "offline" and "standby".</param>
/// <param name="Reason">Why the server gets no new connections; empty if it does.</param>
public sealed record BalancerServerReport(string Name, string Address, int Weight, string State, string Reason)
{
    /// <summary>The state of a server that gets new connections.</summary>
    public const string In = "in";
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BalancerReport))]
internal sealed partial class BalancerReportJson : JsonSerializerContext;
