using Ha.Api.Replies;

namespace Ha.Cli.Commands.Access;

/// <summary>Describes the outcome of <c>ha secret set</c> and <c>ha secret remove</c>.</summary>
internal static class SecretText
{
    /// <summary>Returns the lines to print.</summary>
    /// <param name="request">The request.</param>
    /// <param name="answers">The answers, this node's first.</param>
    /// <param name="hasDaemon">False if the command changed the files itself, because no daemon could.</param>
    public static IEnumerable<string> Of(HostRequest request, IReadOnlyList<HostAnswer> answers, bool hasDaemon)
    {
        var (own, name) = (answers[0], request.Name);
        var command = $"ha secret {(request.Value is null ? "remove" : "set")} {name}";
        string Nodes(string state) =>
            string.Join(", ", answers.Where(answer => answer.State == state).Select(answer => answer.Node));

        if (request.Value is null && !own.Changed)
        {
            yield return $"The secret '{name}' is already gone, because '{command}' on {own.LastChangedOn} removed it from all nodes.";
            yield break;
        }

        var isLocal = own.State == HostAnswer.KeptLocal;
        var where = isLocal ? "this node only" : Nodes(HostAnswer.Ok);
        yield return !own.Changed ? $"The secret '{name}' already has this value on {(isLocal ? "this node" : where)}, so it was not stored again there."
            : request.Value is null ? $"{(request.IsDryRun ? "Would remove" : "Removed")} the secret '{name}' from {where}."
            : $"{(request.IsDryRun ? "Would store" : "Stored")} the secret '{name}' on {where}.";
        if (own is { Changed: true, LastChangedOn: { } origin } && request.Value is not null)
        {
            yield return $"Warning: This replaces a different value that was set on {origin}. If each node needs its own value, run '{command} --local' on each.";
        }

        if (!hasDaemon && !request.IsLocal)
        {
            yield return "The other nodes are unchanged, because this node's ha daemon is stopped or is an older version. "
                + $"Repeat the command on each node, or run '{command} --all-nodes' once the daemon is running and up to date.";
        }
        else if (isLocal && !request.IsLocal && answers.Count == 1)
        {
            yield return "The other nodes are unchanged, because this secret was set on this node with --local earlier, so the command affected only that local value. "
                + $"To {(request.Value is null ? "remove" : "set")} the secret on all nodes, run '{command} --all-nodes'.";
        }

        if (!isLocal && Nodes(HostAnswer.KeptLocal) is { Length: > 0 } kept)
        {
            yield return $"The secret is unchanged on {kept}, because a value that was set there with --local overrides the cluster-wide secret. "
                + $"To {(request.Value is null ? "remove" : "replace")} that value too, run '{command} --all-nodes'.";
        }

        if (Nodes(HostAnswer.Unreachable) is { Length: > 0 } down)
        {
            yield return $"The secret will be updated on {down} as soon as ha is running and reachable there, unless the secret was set there with --local.";
        }

        if (Nodes(HostAnswer.Unsupported) is { Length: > 0 } old)
        {
            yield return $"The secret is unchanged on {old}, so repeat the command there. ha cannot copy secrets if the cluster uses corosync.";
        }

        foreach (var failed in answers.Where(answer => answer.State is HostAnswer.Failed or HostAnswer.NotMember))
        {
            yield return failed.Problem();
        }

        if (request.IsDryRun)
        {
            yield return "Nothing was changed.";
        }
    }
}
