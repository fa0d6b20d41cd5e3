using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Shows the problems that nodes have reported about fencing.</summary>
internal static class FenceReadinessView
{
    public static IEnumerable<AttentionReply> Attention(Cib cib)
    {
        foreach (var state in cib.Status.Nodes.Where(state => state.IsMember == true))
        {
            if (SbdReport.ProblemOf(state) is { } problem)
            {
                yield return new AttentionReply(
                    $"{state.Name} starts no resources and cannot be fenced by fence_sbd, because {problem} on that node.",
                    $"ha check  (on {state.Name})");
            }

            if (UnfencingReport.Of(cib, state.Name) is { Problem.Length: > 0 } report)
            {
                yield return new AttentionReply(
                    report.State == UnfencingState.CutOff
                        ? $"{state.Name} cannot write to the shared storage, because {report.Problem}. It will be unfenced (given access again) once its resources have stopped."
                        : $"{state.Name} is not unfenced (has not been given access to the shared storage) and starts no resources. Unfencing has not succeeded on {state.Name}, because {report.Problem}.",
                    $"ha fence test  (run on {state.Name} to check its access to the storage; the test fences no node)");
            }
        }

        foreach (var (target, executor) in LateFencing.ImminentResets(cib.Status)
            .Where(reset => cib.Status.Find(reset.Target) is { IsMember: true }))
        {
            yield return new AttentionReply(
                $"{target} has rejoined, but a fence agent that {executor} started earlier may still reset {target}. No resource starts on {target} until that risk has passed.",
                "ha fence history");
        }
    }
}
