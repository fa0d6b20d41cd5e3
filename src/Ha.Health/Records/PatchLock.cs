using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Records;

/// <summary>The step that the holder of the <see cref="PatchLock"/> is in. The names are a stored format.</summary>
internal enum PatchPhase
{
    /// <summary>The command <c>ha node patch</c> is draining the node or running the administrator's command.</summary>
    Running,

    /// <summary>The host is rebooting. Its next daemon continues.</summary>
    Rebooting,

    /// <summary>The node's daemon undrains it, and waits until the cluster is healthy.</summary>
    Returning,

    /// <summary>A step failed or timed out. No other node is patched until an administrator removes the lock.</summary>
    Failed,
}

/// <summary>The cluster-wide lock of <c>ha node patch</c>, stored as a cluster option.</summary>
/// <param name="Node">The node that is being patched.</param>
/// <param name="Phase">Its current step.</param>
/// <param name="Deadline">The Unix time at which the patch counts as failed.</param>
/// <param name="Error">Why it failed; empty unless it has.</param>
internal sealed record PatchLock(string Node, PatchPhase Phase, long Deadline, string Error = "")
{
    /// <summary>The name of the cluster option.</summary>
    public const string Option = "patch-lock";

    /// <summary>The boot of the host during which the command took the lock; empty if it is not known. It is stored in
    /// the place of the error.</summary>
    public string Boot { get; init; } = "";

    /// <summary>True for the lock of a restricted witness, to which <c>WitnessPatch</c> applies. It is not
    /// stored.</summary>
    public bool IsOfWitness { get; init; }

    /// <summary>What has failed, without the consequences.</summary>
    public string Failure => $"Patching of {Node} failed: {Error}.";

    /// <summary>The message for a failed patch.</summary>
    public string FailureText => IsOfWitness ? Failure
        : $"{Failure} Until this failure is resolved, 'ha node patch' refuses to run on other nodes.";

    /// <summary>What to do about a failed patch.</summary>
    public string Advice => IsOfWitness
        ? $"Fix the cause and run 'ha node patch' on {Node} again. To clear this warning instead, run 'ha node patch --unlock'."
        : $"Fix the cause and run 'ha node patch' on {Node} again. To skip {Node} instead and patch other nodes, run 'ha node undrain {Node}' and 'ha node patch --unlock'.";

    /// <summary>Returns the current lock, or null if no node is being patched.</summary>
    public static PatchLock? Of(Cib cib) => Parse(cib.Configuration.Property(Option)) is { } held
        ? held with { IsOfWitness = MemberList.Of(cib.Configuration)?.Find(held.Node) is { IsRestricted: true } }
        : null;

    /// <summary>Returns the lock that a new patch must respect, or null. A witness's failure halts no patch.</summary>
    public static PatchLock? Blocking(Cib cib) =>
        Of(cib) is { } held and not { IsOfWitness: true, Phase: PatchPhase.Failed } ? held : null;

    /// <summary>Parses a value such as "n1 Rebooting 1766754000".</summary>
    public static PatchLock? Parse(string? text) => text?.Split(' ', 4) is [var node, var word, var number, .. var rest]
        && Enum.TryParse<PatchPhase>(word, out var phase)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var deadline)
            ? phase == PatchPhase.Failed ? new PatchLock(node, phase, deadline, string.Concat(rest))
                : new PatchLock(node, phase, deadline) { Boot = string.Concat(rest) }
            : null;

    /// <summary>Returns the change that replaces the lock. It is rejected if the lock has changed since.</summary>
    /// <param name="seen">The state from which the new lock was derived.</param>
    /// <param name="next">The new lock; null to release it.</param>
    /// <param name="description">The text of the event, without its subject.</param>
    public static CibChange Replace(Cib seen, PatchLock? next, string description) => new CibChange.SetProperty(
        Option,
        next is null ? null : FormattableString.Invariant($"{next.Node} {next.Phase} {next.Deadline} {next.Error}{next.Boot}").TrimEnd(),
        description, seen.Configuration.Property(Option) ?? "");

    /// <summary>Returns the change that marks this patch as failed.</summary>
    public CibChange Fail(Cib seen, string error) => Replace(
        seen, this with { Phase = PatchPhase.Failed, Error = error, Boot = "" },
        $"recorded that 'ha node patch' failed on {Node}: {error}");
}
