using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Looks up resource and node names in a CIB, and builds "did you mean" errors for unknown names.</summary>
internal static class NameLookup
{
    private const int MaxListed = 12;

    /// <summary>Returns all resources, including nested ones.</summary>
    public static IEnumerable<Resource> AllResources(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of);

    /// <summary>Returns an error if no resource has this ID; otherwise null.</summary>
    public static string? UnknownResource(Cib cib, string name)
    {
        var ids = AllResources(cib.Configuration).Select(resource => resource.Id).ToList();
        return ids.Contains(InstanceId.ResourceOf(name), StringComparer.Ordinal) ? null : NotFoundMessage("resource", name, ids);
    }

    /// <summary>Returns the error for a name that matches neither a resource nor a node.</summary>
    public static string UnknownResourceOrNode(Cib cib, string name) => NotFoundMessage(
        "resource or node", name,
        [
            .. AllResources(cib.Configuration).Select(resource => resource.Id),
            .. cib.Configuration.Nodes.Select(node => node.Name),
        ]);

    /// <summary>Returns an error if no node has this name; otherwise null.</summary>
    public static string? UnknownNode(Cib cib, string name)
    {
        var names = cib.Configuration.Nodes.Select(node => node.Name).ToList();
        if (names.Contains(name, StringComparer.Ordinal))
        {
            return null;
        }

        if (cib.Status.Find(name) is { IsProcessUp: true } or { Expected: not null } && names.Count == 0)
        {
            return $"{name} has joined the cluster, but the cluster has no configuration yet. Run 'ha apply' first.";
        }

        return MemberList.Of(cib.Configuration)?.Find(name) is null ? NotFoundMessage("node", name, names)
            : cib.Status.Find(name) is { IsProcessUp: true }
            ? $"{name} is joining the cluster, and is still catching up. Try again in a moment."
            : $"{name} has been added, but has not joined the cluster yet. On {name}, first run the 'ha cluster join' command that 'ha node add' printed.";
    }

    /// <summary>Returns the full name of the only node that a short name can mean; otherwise the name itself.</summary>
    public static string FullNodeName(Cib cib, string name)
    {
        var names = cib.Configuration.Nodes.Select(node => node.Name)
            .Union(MemberList.Of(cib.Configuration)?.Members.Select(member => member.Name) ?? []).ToList();
        return !names.Contains(name) && Abbreviated(name, names) is [var only] ? only : name;
    }

    /// <summary>Returns the error for an unknown name, with the closest match or a list of the known names.</summary>
    public static string NotFoundMessage(string kind, string name, IReadOnlyList<string> known)
    {
        var nearest = name.Length > UserText.MaxNameLength ? null
            : Abbreviated(name, known) is [_, ..] longer ? string.Join(" or ", longer.Take(MaxListed))
            : Nearest(name, known);
        var hint = nearest is not null ? $"Did you mean {nearest}?"
            : known.Count == 0 ? $"No {kind} is configured."
            : $"Known names: {string.Join(", ", known.Take(MaxListed))}{(known.Count > MaxListed ? $" and {known.Count - MaxListed} more" : "")}.";
        return $"There is no {kind} '{UserText.Printable(name)}'. {hint}";
    }

    // Like a host name, a short name ignores case and omits whole labels. So n1 never means n10.
    private static List<string> Abbreviated(string name, IEnumerable<string> known) =>
        [.. known.Where(full => $"{full}.".StartsWith($"{name}.", StringComparison.OrdinalIgnoreCase))];

    // Names are short, so an edit distance of 1 is accepted even for a two-letter name.
    private static string? Nearest(string name, IEnumerable<string> known) => known
        .Select(candidate => (Name: candidate,
            Distance: Suggestion.Distance(name.ToLowerInvariant(), candidate.ToLowerInvariant())))
        .Where(candidate => candidate.Distance <= Math.Max(1, Math.Min(2, candidate.Name.Length / 3)))
        .OrderBy(candidate => candidate.Distance)
        .ThenBy(candidate => candidate.Name, StringComparer.Ordinal)
        .Select(candidate => candidate.Name)
        .FirstOrDefault();

    /// <summary>Returns the word for a resource's kind in a message, such as "group".</summary>
    public static string KindOf(Resource resource) =>
        resource switch { Group => "group", Clone => "clone", Bundle => "bundle", _ => "resource" };

    /// <summary>Returns the error for an ID that names no database.</summary>
    public static string NotADatabase(Cib cib, string id) => UnknownResource(cib, id)
        ?? $"{id} does not use ha:postgresql, ha:mariadb or ha:redis. 'ha db' works only on resources with one of these agents.";
}
