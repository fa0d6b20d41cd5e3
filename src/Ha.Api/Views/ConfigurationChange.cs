using Ha.Api.Replies;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.Views;

/// <summary>What a new configuration would change, and how the cluster would react.</summary>
internal static class ConfigurationChange
{
    /// <summary>Adds the differences and the risks to the preview of a valid configuration.</summary>
    public static PlanReply PlanOf(Cib cib, CibChange.SetConfiguration set, Preview preview, long now)
    {
        var fenced = Fenced(CibChanges.Apply(cib, set).Cib, now).Except(Fenced(cib, now)).ToList();
        var deleted = Ids(cib.Configuration).Except(Ids(set.Configuration));
        (string Verb, IEnumerable<string> Names)[] risks =
            [("stop", preview.Touched.Distinct()), ("delete", deleted), ("fence", fenced)];
        return preview.Reply with
        {
            Changes = [.. ConfigurationDiff.WithDefaults(cib.Configuration, set.Configuration)],
            // Deleting the operation history of a removed resource has no effect that a user could notice.
            Actions = [.. preview.Reply.Actions.Where(one => !one.StartsWith("lrm_delete ", StringComparison.Ordinal))],
            Revision = IsUnchanged(cib, set) ? cib.Revision : preview.Reply.Revision,
            Risks = [.. risks.Where(risk => risk.Names.Any()).Select(risk => $"{risk.Verb} {string.Join(", ", risk.Names)}")],
        };
    }

    /// <summary>True if the cluster already has this configuration and this file text, including
    /// its comments.</summary>
    public static bool IsUnchanged(Cib cib, CibChange.SetConfiguration set) =>
        cib.Revision > 0 && set.SourceText == cib.SourceText
        && CibChanges.Apply(cib, set) is { IsRefused: false } applied
        // Applying reorders the runtime overrides, so the current configuration takes the same path.
        && applied.Cib.Configuration
            == CibChanges.Apply(cib, set with { Configuration = cib.Configuration }).Cib.Configuration;

    /// <summary>True if the stored file text alone gives the cluster's configuration. It does not if it was applied
    /// with drop-ins, includes or environment variables.</summary>
    public static bool IsSourceComplete(Cib cib, AgentCatalog agents)
    {
        var current = cib.Configuration;
        var nodes = ClusterNodes.OfConfigured(current);
        var text = System.Text.Encoding.UTF8.GetBytes(cib.SourceText);
        var file = ClusterFileReader.Read([("cluster.conf", text)], agents: agents.Validation, cluster: nodes);
        return file.Configuration is { } read
            && ConfigurationDiff.Of(current, FileCompletion.Of(current, read)).IsEmpty;
    }

    private static IEnumerable<string> Ids(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id);

    private static IEnumerable<string> Fenced(Cib cib, long now) =>
        PolicyEngine.Plan(cib, now, withReasons: false).Graph.Actions
            .Where(action => action.Kind == ActionKind.Fence).Select(action => action.Node);
}
