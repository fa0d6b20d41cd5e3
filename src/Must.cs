using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Ha;

/// <summary>Assertions that stay enabled in production. A failed assertion is a bug in this code: it stops the actor
/// and then the daemon, and fencing makes that safe.</summary>
internal static class Must
{
    /// <summary>Throws unless <paramref name="condition"/> is true.</summary>
    /// <exception cref="InvalidOperationException">The condition is false. The message quotes the
    /// expression.</exception>
    public static void Hold(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string expression = "",
        [CallerMemberName] string member = "",
        [CallerFilePath] string file = "",
        [CallerLineNumber] int line = 0)
    {
        if (!condition)
        {
            throw new InvalidOperationException(
                $"assertion failed in {Path.GetFileName(file)}:{line} ({member}): {expression}");
        }
    }
}
