using System.Text;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Computes the variables passed to agents in a clone notification: which instances are active, starting,
/// stopping, being promoted and so on.</summary>
internal static class NotifyVariables
{
    /// <summary>Adds each instance to the notification's list for its current role. If <paramref name="withActions"/>
    /// is set, also adds it to the lists of instances that will start, stop, be promoted or be demoted.</summary>
    public static void Collect(PolicyResource resource, NotifyData notice, bool withActions)
    {
        if (resource.Children.Count > 0)
        {
            foreach (var child in resource.Children)
            {
                Collect(child, notice, withActions);
            }

            return;
        }

        var entry = (resource, resource.CurrentNode);
        switch (resource.Role)
        {
            case Role.Stopped:
                notice.Inactive.Add(entry);
                break;
            case Role.Started:
                notice.Active.Add(entry);
                break;
            case Role.Unpromoted:
                notice.Unpromoted.Add(entry);
                notice.Active.Add(entry);
                break;
            case Role.Promoted:
                notice.Promoted.Add(entry);
                notice.Active.Add(entry);
                break;
        }

        for (var index = 0; withActions && index < resource.Actions.Count; index++)
        {
            var action = resource.Actions[index];
            if (action is { IsOptional: false, IsRunnable: true, Node: not null })
            {
                ListFor(notice, action.Task)?.Add((resource, action.Node));
            }
        }
    }

    private static List<(PolicyResource Resource, PolicyNode? Node)>? ListFor(NotifyData notice, string task) =>
        task switch
        {
            Tasks.Start => notice.Starting,
            Tasks.Stop => notice.Stopping,
            Tasks.Promote => notice.Promoting,
            Tasks.Demote => notice.Demoting,
            _ => null,
        };

    /// <summary>Builds the notification's variables. Also makes the notification required if any instance performs the
    /// operation that it reports.</summary>
    public static void Add(PolicyRun run, PolicyResource clone, NotifyData notice)
    {
        Add(notice, "stop", notice.Stopping);
        Add(notice, "start", notice.Starting);
        Add(notice, "demote", notice.Demoting);
        Add(notice, "promote", notice.Promoting);
        Add(notice, "active", notice.Active);
        Add(notice, "slave", notice.Unpromoted);
        Add(notice, "unpromoted", notice.Unpromoted);
        Add(notice, "master", notice.Promoted);
        Add(notice, "promoted", notice.Promoted);
        Add(notice, "inactive", notice.Inactive);
        notice.Variables.Remove("inactive_uname");
        AddNodes(run, clone, notice);
        if (ListFor(notice, notice.Task) is not { Count: > 0 })
        {
            return;
        }

        foreach (var point in (ReadOnlySpan<PolicyAction?>)
            [notice.Pre, notice.PreDone, notice.Post, notice.PostDone])
        {
            point?.IsOptional = false;
        }
    }

    private static void Add(
        NotifyData notice, string name, List<(PolicyResource Resource, PolicyNode? Node)> entries)
    {
        entries.Sort((one, other) => string.CompareOrdinal(one.Resource.Id, other.Resource.Id) is var order and not 0
            ? order
            : string.CompareOrdinal(one.Node?.Name, other.Node?.Name));
        var resources = new StringBuilder();
        var nodes = new StringBuilder();
        PolicyResource? last = null;
        foreach (var (resource, node) in entries)
        {
            if (resource == last)
            {
                continue;
            }

            last = resource;
            AddWord(resources, resource.Id);
            if (node is not null)
            {
                AddWord(nodes, node.Name);
            }
        }

        notice.Variables[name + "_resource"] = TextOf(resources);
        notice.Variables[name + "_uname"] = TextOf(nodes);
    }

    private static void AddNodes(PolicyRun run, PolicyResource clone, NotifyData notice)
    {
        var sorted = run.Nodes.ToList();
        sorted.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name));
        var all = new StringBuilder();
        var available = new StringBuilder();
        var hosts = new StringBuilder();
        foreach (var node in sorted)
        {
            AddWord(all, node.Name);
            if (clone.Allowed.Has(node.Index) && clone.Allowed[node.Index] >= 0)
            {
                AddWord(available, node.Name);
            }

            AddWord(hosts, GuestHosts.Of(node)?.Name ?? node.Name);
        }

        notice.Variables["all_uname"] = TextOf(all);
        notice.Variables["available_uname"] = TextOf(available);
        if (clone.Meta.GetValueOrDefault("container-attribute-target") == "host")
        {
            notice.Variables["all_hosts"] = TextOf(hosts);
        }
    }

    private static void AddWord(StringBuilder words, string word)
    {
        if (words.Length > 0)
        {
            words.Append(' ');
        }

        words.Append(word);
    }

    // An empty list becomes a single space, so that agents can distinguish it from an unset variable.
    private static string TextOf(StringBuilder words) => words.Length == 0 ? " " : words.ToString();
}
