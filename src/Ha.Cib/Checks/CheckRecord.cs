using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Checks;

/// <summary>What the cluster has seen of a resource's check. It tells an outage from a mistyped check, also after a
/// move or a daemon's restart. It is a stored format.</summary>
/// <param name="Check">The <see cref="DigestOf"/> the check that last passed; empty if none has.</param>
/// <param name="TimeoutMs">The timeout with which it passed.</param>
/// <param name="Program">The <see cref="ProgramOf"/> the service with which it passed; empty if unknown.</param>
/// <param name="FailingOn">The nodes on which it has failed since, separated by spaces.</param>
/// <param name="FailedAt">When it failed on the last of them, in Unix seconds.</param>
public sealed record CheckRecord(string Check, long TimeoutMs, string Program, string FailingOn = "", long FailedAt = 0)
{
    /// <summary>Returns a primitive's record, or null.</summary>
    public static CheckRecord? Of(Cib cib, string id) => RecordKeys.Checks.Of(cib.Configuration, id);

    /// <summary>Identifies what a check asks and accepts, whatever its timing.</summary>
    public static string DigestOf(ServiceCheck check) => JsonRecords.Digest(string.Join(
        '\0',
        [
            $"{check.Address}", $"{check.Port}", check.User, check.Http?.Path, check.Http?.Host, $"{check.Http?.IsTls}",
            string.Join(' ', (check.Http?.Statuses ?? []).Select(range => $"{range.First}-{range.Last}")),
            .. check.Command,
        ]));

    /// <summary>Identifies a primitive's unit, program and listed files on a node; empty if they are unknown.</summary>
    public static string ProgramOf(Cib cib, string node, string id) =>
        ResourceReadiness.Of(cib.Status.Find(node), id).Digests is [_, ..] files ? JsonRecords.Digest(files) : "";

    /// <summary>True if the configured check of a primitive has passed, and has failed since. The instances of a clone
    /// count separately, and any other resource takes its failure with it to the next node.</summary>
    public static bool IsFailing(Cib cib, string node, string id) => Of(cib, id) is { FailingOn: not "" } record
        && CheckAttributes.Of(cib.Configuration).GetValueOrDefault(id) is { } check && record.Check == DigestOf(check)
        && (record.HasFailedOn(node) || ServiceSet.Of(cib.Configuration, id) is { IsClone: false });

    /// <summary>Returns the change that removes a record whose resource no longer has a check, or null.</summary>
    public static CibChange? PendingRemoval(Cib cib) => (
        from set in cib.Configuration.Properties
        where set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)
        from pair in set.Values
        where RecordKeys.Checks.Includes(pair.Name) && pair.Value is not null
            && !CheckAttributes.Of(cib.Configuration).ContainsKey(pair.Name[RecordKeys.Checks.Name.Length..])
        select new CibChange.SetProperty(pair.Name, null, "", pair.Value)).FirstOrDefault();

    /// <summary>True if this check has passed, so that its failure is no typing mistake.</summary>
    public bool Proves(ServiceCheck check) => Check == DigestOf(check) && check.Timeout.TotalMilliseconds >= TimeoutMs;

    /// <summary>True if the node is one of <see cref="FailingOn"/>.</summary>
    public bool HasFailedOn(string node) => FailingOn.Split(' ').Contains(node);

    /// <summary>Returns the change that stores this record, unless another node has replaced it meanwhile.</summary>
    public CibChange.SetProperty Store(Cib seen, string id) => new(
        RecordKeys.Checks.Name + id, RecordKeys.Checks.Format(this), "",
        seen.Configuration.Property(RecordKeys.Checks.Name + id) ?? "");
}
