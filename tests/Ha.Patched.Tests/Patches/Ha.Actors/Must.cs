using System.Runtime.CompilerServices;

namespace Ha;

/// <summary>Replaces src/Must.cs. Assertions are off while a bug is planted, so that the planted bugs test the
/// simulator's invariant checkers and are not caught earlier by an assertion.</summary>
internal static class Must
{
    public static void Hold(bool condition, [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition && !PlantedBugs.IsAnyPlanted)
        {
            throw new InvalidOperationException($"assertion failed: {expression}");
        }
    }
}
