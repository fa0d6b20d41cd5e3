using System.Globalization;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Api.Views;

/// <summary>Builds the details of a resource or a node. It copies values as they are, so the caller must pass a CIB
/// whose secrets are already masked.</summary>
internal static class DetailsView
{
    private const string FailCount = "fail-count-";
    private const string LastFailure = "last-failure-";

    /// <summary>Returns the details of a resource; null if it is not configured.</summary>
    public static ResourceDetailsReply? OfResource(Cib cib, string id)
    {
        var path = cib.Configuration.Resources.SelectMany(ResourceTree.Of)
            .Where(outer => ResourceTree.Of(outer).Any(inner => inner.Id == id)).ToList();
        if (path.Find(one => one.Id == id) is not { } resource)
        {
            return null;
        }

        if (resource is Primitive written)
        {
            resource = cib.Configuration.WithTemplate(written);
        }

        var ids = ResourceTree.Of(resource).Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        var primitive = resource as Primitive;
        return new ResourceDetailsReply
        {
            Id = id,
            Agent = primitive?.Agent?.ToString() ?? "",
            Parents = [.. path.Select(one => one.Id).Where(outer => outer != id)],
            Parameters = Settings(resource.Parameters),
            Meta = Settings(resource.Meta),
            Operations = primitive is null ? [] : [.. primitive.Operations.Select(OperationOf)],
            FailCounts =
            [
                .. cib.Status.Nodes.SelectMany(state => FailCountsOn(cib, state))
                    .Where(count => ids.Contains(InstanceId.ResourceOf(count.Resource))),
            ],
        };
    }

    /// <summary>Returns the details of a node; null if it is neither configured nor a member.</summary>
    public static NodeDetailsReply? OfNode(Cib cib, string name)
    {
        var node = cib.Configuration.Nodes.FirstOrDefault(one => one.Name == name);
        var member = MemberList.Of(cib.Configuration)?.Find(name);
        var state = cib.Status.Find(name);
        return node is null && member is null && state is null ? null : new NodeDetailsReply
        {
            Name = name,
            Addresses = [.. member?.Addresses ?? node?.Addresses ?? []],
            Votes = member?.Votes ?? node?.Votes ?? 0,
            Version = NodeBuild.Of(state),
            Attributes = Settings(node?.Attributes ?? []),
            Fencing =
            [
                .. FencingDevices.Attempts(cib.Configuration, name)
                    .Select(devices => devices.Select(device => device.Id).ToList()),
            ],
            FailCounts = state is null ? [] : [.. FailCountsOn(cib, state)],
        };
    }

    private static OperationReply OperationOf(OperationDefinition operation) => new(
        operation.Name, operation.Interval.TotalSeconds,
        [
            .. operation.Attributes.Where(pair => pair.Key is not ("id" or "name" or "interval"))
                .Select(pair => new SettingReply(pair.Key, pair.Value, Conditional: false)),
            .. Settings(operation.Meta),
        ]);

    private static List<SettingReply> Settings(ValueList<AttributeSet> sets) =>
    [
        .. sets.SelectMany(set => set.Values.Select(
            pair => new SettingReply(pair.Name, pair.Value ?? "", Conditional: set.Rule is not null))),
    ];

    // The attributes are named fail-count-RESOURCE#ACTION_INTERVAL and last-failure-RESOURCE#ACTION_INTERVAL.
    private static IEnumerable<FailCountReply> FailCountsOn(Cib cib, NodeState state)
    {
        var values = state.Attributes.SelectMany(set => set.Values).ToLookup(pair => pair.Name, pair => pair.Value);
        foreach (var count in values.Where(one => one.Key.StartsWith(FailCount, StringComparison.Ordinal)))
        {
            var key = count.Key[FailCount.Length..];
            var (resource, operation) = key.Split('#', 2) is [var before, var after] ? (before, after) : (key, "");
            var end = operation.LastIndexOf('_');
            yield return new FailCountReply(
                resource, state.Name, end < 0 ? operation : operation[..end], count.First() ?? "",
                TimeOf(cib, values[LastFailure + key].FirstOrDefault()));
        }
    }

    // Anyone who may set attributes can put any text there. An unsigned 32-bit number is always a valid time.
    private static string? TimeOf(Cib cib, string? unixSeconds) =>
        uint.TryParse(unixSeconds, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? ReplyTime.Of(ClockCorrection.DateOf(cib, seconds)) : null;
}
