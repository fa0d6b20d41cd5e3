using System.Globalization;
using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.CrmMon;

/// <summary>Where a primitive is active.</summary>
public sealed record ActiveResource(string Id, string Node, bool IsPromoted, bool HasFailed, bool IsFenceDevice);

/// <summary>The cluster's state as the scheduler reads it, for <c>crm_mon</c>.</summary>
/// <param name="cib">The configuration and status.</param>
/// <param name="now">Unix time in seconds.</param>
/// <param name="isLive">True for our own running cluster, and false for a CIB in Pacemaker's form.</param>
public sealed class MonitorStatus(Cib cib, long now, bool isLive)
{
    internal PolicyRun Run { get; } =
        UnpackStages.Read(isLive ? LiveInput.Of(cib, now) : cib, now, false, false, isLive);

    internal Cib Cib => cib;

    /// <summary>The Unix time, the user and the node of the last change of the configuration.</summary>
    public (long At, string User, string Node) LastChange { get; init; } = (0, "", "");

    /// <summary>Selects the node attributes that are left out, because they are internal.</summary>
    public Func<string, bool> IsInternal { get; init; } = static _ => false;

    /// <summary>The active primitives, in configuration order.</summary>
    public IEnumerable<ActiveResource> Active =>
        from resource in Run.All()
        where resource.IsPrimitive
        from node in resource.ActiveOn
        select new ActiveResource(
            StatusFacts.PrintedId(resource), node.Name, resource.Role == Role.Promoted, resource.HasFailed,
            resource.IsFencingDevice);

    /// <summary>The nodes that are offline, unclean, joining or shutting down.</summary>
    public IEnumerable<string> UnavailableNodes => Run.Nodes
        .Where(node => !node.IsOnline || node.IsUnclean || node.IsPending || node.IsShuttingDown)
        .Select(node => node.Name);

    /// <summary>Returns the children of the root element of <c>crm_mon --output-as=xml</c>.</summary>
    public IEnumerable<XElement> ToXml() => MonitorXml.Of(this);

    /// <summary>Returns the text for the sections that <c>crm_mon --include</c> would name.</summary>
    public string ToText(IReadOnlySet<string> sections, bool showsInactive, bool isByNode) =>
        MonitorText.Of(this, sections, showsInactive, isByNode);

    /// <summary>Formats a time of the cluster clock as C's ctime does, in the cluster's time zone.</summary>
    public string TimeText(long seconds)
    {
        var time = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds + Run.CorrectionSeconds, 0, uint.MaxValue))
            + Run.LocalOffset;
        return string.Create(CultureInfo.InvariantCulture, $"{time:ddd MMM} {time.Day,2} {time:HH:mm:ss yyyy}");
    }

    /// <summary>Returns a fencing record as the element that crm_mon and stonith_admin print.</summary>
    public static XElement FenceEvent(FencingRecord record) => MonitorXml.Element(
        "fence_event", ("action", record.Action), ("target", record.Target), ("client", record.Origin),
        ("origin", record.Executor),
        ("status", record.State switch
        {
            FencingState.Pending => "pending",
            FencingState.Failed => "failed",
            _ => "success",
        }),
        ("extended-status", record.State == FencingState.Pending ? "pending" : null),
        ("exit-reason", record.Error.Length > 0 ? record.Error : null),
        ("completed", record.State == FencingState.Pending ? null
            : DateTimeOffset.FromUnixTimeSeconds(record.CompletedAt).ToString("u", CultureInfo.InvariantCulture)));
}
