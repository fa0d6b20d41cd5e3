using Ha.Actors.Messaging;

namespace Ha.Engine.Transport;

/// <summary>Programs that this one has connections with, either way. When the kernel of a program's host ends the last
/// one, the program is gone; one that lives closes one at a time, and makes another.</summary>
internal sealed class ProgramRegister(IMeshEvents events)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LinkMember, Entry> _entries = [];

    /// <summary>A connection is there.</summary>
    public void Open(LinkMember program)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(program, out var entry))
            {
                _entries.Add(program, entry = new Entry());
            }

            entry.Connections++;
        }
    }

    /// <summary>It is gone.</summary>
    /// <param name="program">Whose it was.</param>
    /// <param name="isKernelsWord">The kernel of its host ended it.</param>
    public void Close(LinkMember program, bool isKernelsWord)
    {
        bool isLast;
        lock (_gate)
        {
            isLast = --_entries[program].Connections == 0;
            if (isLast)
            {
                _entries.Remove(program);
            }
        }

        if (isKernelsWord)
        {
            events.OnAnswer(program.NodeId, isLast);
            if (isLast)
            {
                events.OnEnded(program);
            }
        }
    }

    /// <summary>A message came; the same one may come on each network.</summary>
    public void Take(LinkMember program, long number, ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(program, out var entry) && number > entry.Taken)
            {
                entry.Taken = number;
                events.OnMessage(program, message);
            }
        }
    }

    private sealed class Entry
    {
        public int Connections { get; set; }

        public long Taken { get; set; }
    }
}
