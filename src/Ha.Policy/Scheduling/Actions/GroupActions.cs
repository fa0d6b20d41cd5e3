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

        AddPseudoAction(run, group, Tasks.Start);
        AddPseudoAction(run, group, Tasks.Started);
        AddPseudoAction(run, group, Tasks.Stop);
        AddPseudoAction(run, group, Tasks.Stopped);
        if (group.Top().IsPromotable)
        {
            AddPseudoAction(run, group, Tasks.Demote);
            AddPseudoAction(run, group, Tasks.Demoted);
            AddPseudoAction(run, group, Tasks.Promote);
            AddPseudoAction(run, group, Tasks.Promoted);
        }
    }

    // The pseudo-action is optional, so it is left out of the graph unless a member's action requires it.
    private static void AddPseudoAction(PolicyRun run, PolicyResource group, string task) =>
        ActionTable.GetPseudo(run, group, ActionTable.Key(group.Id, task, 0), task, isOptional: true, isRunnable: true);
}
