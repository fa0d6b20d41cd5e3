using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>The result of comparing an operation's current parameters with those that it last ran with.</summary>
internal enum DigestResult
{
    Same,

    /// <summary>The history entry has no digest.</summary>
    Unknown,

    /// <summary>The parameters differ. A reload, or rescheduling a recurring operation, may be enough to apply
    /// them.</summary>
    Different,

    /// <summary>A parameter differs that cannot be changed without a restart.</summary>
    NeedsRestart,
}

/// <summary>Computes the parameter digests of operations and compares them with those in the operation
/// history.</summary>
internal static class OperationDigests
{
    private static readonly SortedDictionary<string, string> s_none = new(StringComparer.Ordinal);

    /// <summary>Compares a history entry's digests with those of the current configuration.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">The resource.</param>
    /// <param name="entry">The history entry.</param>
    /// <param name="node">The node where the operation ran.</param>
    /// <param name="trustsMasked">True to ignore differences in secret parameters, whose values are masked in a
    /// sanitized CIB.</param>
    public static DigestResult Compare(
        PolicyRun run, PolicyResource resource, HistoryEntry entry, PolicyNode node, bool trustsMasked = true)
    {
        if (run.ExpiredRecurring.Contains(entry))
        {
            return DigestResult.Different;
        }

        var interval = (int)Math.Min(entry.Interval.TotalMilliseconds, int.MaxValue);
        var task = TaskOfParameters(entry.Operation, interval);
        var all = DigestParameters(run, resource, task, interval, node, out var hasOwn);
        if (entry.RestartDigest is { } restart && ParameterDigests.Of(ForRestart(all, entry)) != restart)
        {
            return DigestResult.NeedsRestart;
        }

        if (entry.Digest is null)
        {
            return DigestResult.Unknown;
        }

        if (ParameterDigests.Of(all) == entry.Digest || (trustsMasked && DiffersOnlyInSecrets(resource, entry, all)))
        {
            return DigestResult.Same;
        }

        // The parameters of a non-recurring operation take effect only when the operation runs again.
        return interval == 0 && hasOwn ? DigestResult.NeedsRestart : DigestResult.Different;
    }

    /// <summary>Returns the digest of the parameters that the operation would run with under the current
    /// configuration.</summary>
    public static string Of(PolicyRun run, PolicyResource resource, string task, int intervalMs, PolicyNode? node) =>
        ParameterDigests.Of(DigestParameters(run, resource, task, intervalMs, node, out _));

    /// <summary>Returns the name of the operation whose parameters go into this operation's digest: start for probes,
    /// migrate_from and promote, otherwise the operation itself.</summary>
    public static string TaskOfParameters(string task, int intervalMs) =>
        (task == Tasks.Monitor && intervalMs == 0) || task is Tasks.MigrateFrom or Tasks.Promote ? Tasks.Start : task;

    private static SortedDictionary<string, string> DigestParameters(
        PolicyRun run, PolicyResource resource, string task, int intervalMs, PolicyNode? node, out bool hasOwn)
    {
        var parameters = Parameters.Of(run, resource, node);
        if (intervalMs == 0 && parameters.Count == 0 && OperationDefinitions.Find(resource, task, 0) is null)
        {
            hasOwn = false;
            return s_none;
        }

        var all = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in parameters)
        {
            all[name] = value;
        }

        if (BundleAddresses.AddressFor(resource, parameters) is { } address)
        {
            all[BundleAddresses.Address] = address;
        }

        hasOwn = false;
        foreach (var (name, value) in OwnParameters(run, resource, task, intervalMs))
        {
            hasOwn = true;
            all[name] = value;
        }

        all.Remove("id");
        all.Remove("crm_feature_set");
        all.Remove("op-digest");
        all.Remove("on_node");
        all.Remove("on_node_uuid");
        all.Remove("pcmk_external_ip");
        if (intervalMs > 0)
        {
            all["CRM_meta_timeout"] = ActionMeta.Configured(run, resource, task, intervalMs)["timeout"];
        }

        return all;
    }

    /// <summary>Returns the parameters that are defined on the operation rather than on the resource.</summary>
    public static IEnumerable<KeyValuePair<string, string>> OwnParameters(
        PolicyRun run, PolicyResource resource, string task, int intervalMs)
    {
        var definition = OperationDefinitions.Find(resource, task, intervalMs);
        if (definition is null)
        {
            yield break;
        }

        if (definition.Attributes.TryGetValue("OCF_CHECK_LEVEL", out var level))
        {
            yield return KeyValuePair.Create("OCF_CHECK_LEVEL", level);
        }

        if (definition.Parameters.IsEmpty)
        {
            yield break;
        }

        var input = run.RuleInput with { Agent = resource.Agent };
        foreach (var (name, pair) in AttributeSets.Unpack(definition.Parameters, input, out _))
        {
            if (pair.Value is { } value)
            {
                yield return KeyValuePair.Create(name, value);
            }
        }
    }

    private static IEnumerable<KeyValuePair<string, string>> ForRestart(
        SortedDictionary<string, string> all, HistoryEntry entry)
    {
        if (entry.ForceRestart is not { } names)
        {
            return all;
        }

        var wanted = names.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToHashSet(StringComparer.Ordinal);
        return all.Where(pair => wanted.Contains(pair.Key));
    }

    // In a sanitized CIB the secrets are masked, so compare only the digest of the non-secret parameters.
    private static bool DiffersOnlyInSecrets(
        PolicyResource resource, HistoryEntry entry, SortedDictionary<string, string> all)
    {
        if (entry.SecureDigest is not { } digest)
        {
            return false;
        }

        var secret = (entry.SecureParameters ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .ToHashSet(StringComparer.Ordinal);
        var open = all.Where(pair => !secret.Contains(pair.Key) && pair.Key != "CRM_meta_timeout"
            && !(resource.IsFencingDevice && ParameterDigests.IsDeviceSetting(pair.Key)));
        return ParameterDigests.Of(open) == digest;
    }
}
