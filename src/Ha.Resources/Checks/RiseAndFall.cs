namespace Ha.Resources.Checks;

/// <summary>The verdict of a check that changes only after several results against it.</summary>
/// <param name="IsGood">True if the check counts as passing.</param>
/// <param name="InARow">The number of consecutive results that contradict <paramref name="IsGood"/>.</param>
public readonly record struct RiseAndFall(bool IsGood, int InARow)
{
    /// <summary>Returns the verdict after one more result.</summary>
    public RiseAndFall After(bool isGood, int rise, int fall) =>
        isGood == IsGood || InARow + 1 >= (isGood ? rise : fall) ? new(isGood, 0) : new(IsGood, InARow + 1);
}
