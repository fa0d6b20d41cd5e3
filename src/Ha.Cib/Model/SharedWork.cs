using System.Runtime.CompilerServices;

namespace Ha.InformationBase.Model;

/// <summary>What pure functions gave for the same values, kept for a moment: in a simulated cluster every replica works
/// out the same from the same bytes. Elsewhere nothing is kept, and everybody works for himself.</summary>
public sealed class SharedWork : IDisposable
{
    /// <summary>A replica that is further behind than this many results works for itself. A power of two.</summary>
    private const int Places = 4096;

    [ThreadStatic]
    private static SharedWork? t_current;

    // Large enough to make the garbage collector look at everything each time that one is made.
    [ThreadStatic]
    private static SharedWork? t_free;

    private readonly (object One, object? Other, object Result)[] _known = new (object, object?, object)[Places];

    private SharedWork()
    {
    }

    /// <summary>From now on this thread shares, until the end of what is returned.</summary>
    public static SharedWork Begin()
    {
        t_current = t_free ?? new SharedWork();
        t_free = null;
        return t_current;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Array.Clear(_known);
        (t_current, t_free) = (null, this);
    }

    /// <summary>The result for these two objects: the kept one, or a new one.</summary>
    /// <param name="one">An object that nobody changes, by identity.</param>
    /// <param name="other">Another one; null for none.</param>
    /// <param name="make">The function: it knows nothing but these two.</param>
    public static TResult Of<TOne, TOther, TResult>(TOne one, TOther other, Func<TOne, TOther, TResult> make)
        where TOne : class
        where TOther : class?
        where TResult : class
    {
        if (t_current is not { } current)
        {
            return make(one, other);
        }

        ref var place = ref current._known[
            ((RuntimeHelpers.GetHashCode(one) * 31) ^ RuntimeHelpers.GetHashCode(other)) & (Places - 1)];
        if (ReferenceEquals(place.One, one) && ReferenceEquals(place.Other, other) && place.Result is TResult known)
        {
            return known;
        }

        var result = make(one, other);
        place = (one, other, result);
        return result;
    }
}
