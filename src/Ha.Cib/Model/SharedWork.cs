using System.Runtime.CompilerServices;

namespace Ha.InformationBase.Model;

/// <summary>A per-thread cache of pure function results, keyed by the identity of the arguments. It speeds up
/// simulations, in which every replica computes the same results from the same objects. Outside a simulation, nothing
/// is cached.</summary>
public sealed class SharedWork : IDisposable
{
    /// <summary>The number of cache slots, a power of two. A replica that lags by more results than this recomputes
    /// them.</summary>
    private const int Slots = 4096;

    [ThreadStatic]
    private static SharedWork? t_current;

    // Keeps a disposed cache for reuse. Its array is so large that allocating a new one triggers a full garbage
    // collection.
    [ThreadStatic]
    private static SharedWork? t_free;

    private readonly (object One, object? Other, object Result)[] _known = new (object, object?, object)[Slots];

    private SharedWork()
    {
    }

    /// <summary>Enables the cache on this thread until the returned object is disposed.</summary>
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

    /// <summary>Returns the cached result for two objects, or computes it.</summary>
    /// <param name="one">An immutable object, compared by reference.</param>
    /// <param name="other">A second immutable object, or null.</param>
    /// <param name="make">A pure function that depends only on these two objects.</param>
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
            ((RuntimeHelpers.GetHashCode(one) * 31) ^ RuntimeHelpers.GetHashCode(other)) & (Slots - 1)];
        if (ReferenceEquals(place.One, one) && ReferenceEquals(place.Other, other) && place.Result is TResult known)
        {
            return known;
        }

        var result = make(one, other);
        place = (one, other, result);
        return result;
    }
}
