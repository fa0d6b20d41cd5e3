using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The peer problems that were reported and are not resolved yet.</summary>
/// <remarks>A problem also disappears when its peer leaves or restarts, and is then found again. It therefore counts as
/// resolved only after the peer has been connected without it for some time.</remarks>
/// <param name="Open">Each problem, with the time since which the peer has been connected without it, or null.</param>
public sealed record PeerProblemReports(ValueList<(PeerProblem Problem, TimeSpan? ClearSince)> Open)
{
    /// <summary>How long a problem must stay away. This is longer than the engine takes to detect one.</summary>
    public static readonly TimeSpan ResolvedAfter = TimeSpan.FromSeconds(10);

    /// <summary>Returns the next state, and the problems to report as new or resolved.</summary>
    public (PeerProblemReports Next, ValueList<LocalEvent> Events) Step(ReplicaView view, TimeSpan now)
    {
        var known = Open
            .Where(open => view.EngineNodes.IsEmpty || view.EngineNodes.Any(node => node.Name == open.Problem.Node))
            .Select(open => (open.Problem, ClearSince:
                view.PeerProblems.Contains(open.Problem) || !view.LinkMembers.Contains(open.Problem.Node)
                    ? (TimeSpan?)null : open.ClearSince ?? now))
            .ToLookup(open => now - open.ClearSince >= ResolvedAfter);
        var added = view.PeerProblems.Where(problem => problem.Kind != PeerProblemKind.NoHeartbeat)
            .Except(Open.Select(open => open.Problem)).ToList();
        return (
            new PeerProblemReports([.. known[false], .. added.Select(problem => (problem, (TimeSpan?)null))]),
            [
                .. known[true].Select(open => new LocalEvent.PeerProblemChanged(open.Problem, IsOver: true)),
                .. added.Select(problem => new LocalEvent.PeerProblemChanged(problem, IsOver: false)),
            ]);
    }
}
