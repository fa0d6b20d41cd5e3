namespace Ha.Policy.Scheduling.Model;

/// <summary>Determines whether a node can be fenced. Source: Pacemaker Explained, "Fencing", including its notes on
/// quorum.</summary>
internal static class FencingRules
{
    // Limits the recursion for nested guest nodes. Deeper nesting occurs only if operation histories are inconsistent.
    private const int MaxNesting = 8;

    public static bool CanFence(PolicyRun run, PolicyNode node) => CanFence(run, node, 0);

    private static bool CanFence(PolicyRun run, PolicyNode node, int nesting)
    {
        if (node.IsGuest)
        {
            // A guest node is fenced by stopping its container on every host where it is active.
            var launcher = node.RemoteResource!.Launcher!;
            return launcher.ActiveOn.All(
                host => host.IsOnline || (nesting < MaxNesting && CanFence(run, host, nesting + 1)));
        }

        if (!run.Options.IsFencingEnabled || !(run.HasFencingDevice || run.Options.HasWatchdog))
        {
            return false;
        }

        return run.HasQuorum || run.Options.NoQuorum == QuorumPolicy.Ignore || node.IsOnline
            || (node.IsRemote && run.Options.IsFencingRemoteWithoutQuorum);
    }
}
