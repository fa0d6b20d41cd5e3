using Ha.Actors.Replication;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>Goes through the steps of a history, from a whole state on.</summary>
internal sealed class StepPlayer
{
    private long _next;

    /// <summary>The state after the last step that counted; null before the first whole one.</summary>
    public Cib? Cib { get; private set; }

    /// <summary>Why a step could not be read; empty while all could.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>It comes right after the last one: each rests on the one before.</summary>
    public bool IsNext(PastStep step) => Cib is not null && !step.IsWhole && step.Number == _next;

    /// <summary>Takes the next step: a whole state, wherever it stands, or a change that comes right after the last
    /// one.</summary>
    /// <returns>The change, as it was committed; null for any other step.</returns>
    public CommittedChange? Play(PastStep step)
    {
        try
        {
            return step.IsWhole ? Begin(step) : IsNext(step) ? Follow(step) : null;
        }
        catch (InvalidDataException e)
        {
            Trouble = $"the history is damaged: {e.Message}";
            return null;
        }
    }

    private CommittedChange? Begin(PastStep step)
    {
        if (CibCodec.TryDecode(PastContent.Unpack(step.Content), out Cib? whole, out var error))
        {
            (Cib, _next) = (whole, (step.Number + 1) / 2 * 2);
        }
        else
        {
            Trouble = $"the state of that time cannot be read: {error}";
        }

        return null;
    }

    private CommittedChange? Follow(PastStep step)
    {
        if (!CibCodec.TryDecode(PastContent.Unpack(step.Content), out CibChange? change, out var error))
        {
            Trouble = $"a change of that time cannot be read: {error}";
            return null;
        }

        (Cib, var refusal) = CibChanges.Apply(Cib!, change!);
        _next += 2;
        return new CommittedChange(0, step.Number / 2, "", "", change!, refusal);
    }
}
