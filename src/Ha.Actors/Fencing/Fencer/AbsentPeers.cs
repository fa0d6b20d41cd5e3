using Ha.Actors.Replication;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps after a reboot of the last node that was running. They switch nothing, and so cannot
/// cause a fencing loop. See <see cref="LastHostRules"/>.</summary>
internal static class AbsentPeers
{
    public const string QuestionId = "absent-peer";

    // A BMC has only a few sessions, and a peer that is on may stay away for days.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(20);

    public static void AskAboutNew(FencerStep step)
    {
        foreach (var target in step.View.PeersToAskAbout.Where(target => !step[target].IsAskedAbout))
        {
            Ask(step, target);
        }
    }

    public static void Ask(FencerStep step, string target)
    {
        var isNeeded = step.View.PeersToAskAbout.Contains(target);
        step[target] = step[target] with { IsAskedAbout = isNeeded };
        if (isNeeded)
        {
            step.Effects.Add(new FencerEffect.AskPower(new PowerQuestion(target, QuestionId)));
        }
    }

    public static void OnAnswer(FencerStep step, FencerInput.PowerAnswered answer)
    {
        var target = answer.Question.Target;
        if (answer.OffBy.Length > 0 && step.View.PeersToAskAbout.Contains(target))
        {
            step.Warn($"Continuing without {target}. It was already down when this node last ran, and the fence device {answer.OffBy} reports it as off.");
            FormationFencing.ConfirmBasis(step, target, step.View.LogEpoch);
        }

        step.After(s_pause, new FencerInput.PowerQuestionDue(answer.Question));
    }
}
