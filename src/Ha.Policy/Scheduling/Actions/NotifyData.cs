using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>The clone notifications for one operation: their pre and post pseudo-actions, and the variables passed to
/// the agents.</summary>
internal sealed class NotifyData
{
    /// <summary>The operation that the notifications are about: start, stop, promote or demote.</summary>
    public required string Task { get; init; }

    public PolicyAction? Pre { get; set; }

    public PolicyAction? PreDone { get; set; }

    public PolicyAction? Post { get; set; }

    public PolicyAction? PostDone { get; set; }

    /// <summary>The notification variables for agents, without the <c>notify_</c> prefix.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The variables with their <c>notify_</c> prefix. Cached on first use, so <see cref="Variables"/> must be
    /// complete by then.</summary>
    public KeyValuePair<string, string>[] PrefixedVariables => field ??=
        [.. Variables.Select(pair => KeyValuePair.Create("notify_" + pair.Key, pair.Value))];

    public List<(PolicyResource Resource, PolicyNode? Node)> Active { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Inactive { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Promoted { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Unpromoted { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Starting { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Stopping { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Promoting { get; } = [];

    public List<(PolicyResource Resource, PolicyNode? Node)> Demoting { get; } = [];
}

/// <summary>A clone's notifications, one for each kind of operation.</summary>
internal sealed class CloneNotifyData
{
    public NotifyData? Start { get; set; }

    public NotifyData? Stop { get; set; }

    public NotifyData? Promote { get; set; }

    public NotifyData? Demote { get; set; }
}
