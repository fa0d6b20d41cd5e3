namespace Ha.Actors.Replication;

// The part of the actor that carries out the InheritedEpochRules.
public sealed partial class ReplicaActor
{
    private void InheritEpoch()
    {
        if (InheritedEpochRules.InheritsEpoch(_state!, ports.Mark.Inherited))
        {
            _state = _state! with { InheritsEpoch = true };
            ports.Link.AssumeAllSeen();
        }
    }

    // This must precede the effects, one of which may tell the peer to continue without this node.
    private void UpdateMark() => ports.Mark.Set(InheritedEpochRules.MarkOf(_state!));
}
