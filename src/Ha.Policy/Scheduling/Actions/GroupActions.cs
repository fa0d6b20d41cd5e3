using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the actions for a group: those of its members, and the pseudo-actions that represent the whole
/// group.</summary>
internal static class GroupActions
{
    public static void Create(PolicyRun run, PolicyResource group)
    {
        foreach (var member in group.Children)
        {
            ActionStages.CreateFor(run, member);
        }

        AddPoint(run, group, Tasks.Start);
        AddPoint(run, group, Tasks.Started);
        AddPoint(run, group, Tasks.Stop);
        AddPoint(run, group, Tasks.Stopped);
        if (group.Top().IsPromotable)
        {
            AddPoint(run, group, Tasks.Demote);
            AddPoint(run, group, Tasks.Demoted);
            AddPoint(run, group, Tasks.Promote);
            AddPoint(run, group, Tasks.Promoted);
        }
    }

    // The pseudo-action is optional, so it is left out of the graph unless a member's action requires it.
    private static void AddPoint(PolicyRun run, PolicyResource group, string task) =>
        ActionTable.GetPseudo(run, group, ActionTable.Key(group.Id, task, 0), task, isOptional: true, isRunnable: true);
}
