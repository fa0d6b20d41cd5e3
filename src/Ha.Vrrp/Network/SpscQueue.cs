namespace Ha.Vrrp.Network;

/// <summary>A fixed-size single-producer, single-consumer queue that neither locks nor allocates.</summary>
/// <param name="size">The capacity, which must be a power of two.</param>
internal sealed class SpscQueue<T>(int size)
    where T : struct
{
    private readonly T[] _items = new T[size];
    private long _taken;
    private long _put;

    /// <summary>The number of items dropped because the queue was full.</summary>
    public long Lost { get; private set; }

    /// <summary>Enqueues an item. Only the producer thread may call this.</summary>
    /// <returns>False if the queue is full; the item is then dropped and counted.</returns>
    public bool TryPut(in T item)
    {
        if (_put - Volatile.Read(ref _taken) == _items.Length)
        {
            Lost++;
            return false;
        }

        _items[_put & (_items.Length - 1)] = item;
        Volatile.Write(ref _put, _put + 1);
        return true;
    }

    /// <summary>Dequeues the oldest item. Only the consumer thread may call this.</summary>
    public bool TryTake(out T item)
    {
        if (_taken == Volatile.Read(ref _put))
        {
            item = default;
            return false;
        }

        item = _items[_taken & (_items.Length - 1)];
        Volatile.Write(ref _taken, _taken + 1);
        return true;
    }
}
