using Ha.Databases.Data;

namespace Ha.Postgres.Replication;

/// <summary>The kinds of replication slot. The names are a stored format.</summary>
public enum SlotKind
{
    /// <summary>The agent copies it to the standbys.</summary>
    Physical,

    /// <summary>A logical slot that PostgreSQL 17 or later copies.</summary>
    Failover,

    /// <summary>A logical slot that cannot follow the primary.</summary>
    Logical,
}

/// <summary>A persistent replication slot.</summary>
/// <param name="From">The start of the oldest WAL segment that it retains; 0 for none.</param>
public sealed record Slot(string Name, SlotKind Kind, ulong From)
{
    /// <summary>The process that uses the slot; 0 for none.</summary>
    public int Process { get; init; }

    /// <summary>True if PostgreSQL has copied it from a primary.</summary>
    public bool IsSynced { get; init; }

    /// <summary>True if it was invalidated.</summary>
    public bool IsLost { get; init; }

    /// <summary>True if it keeps VACUUM from removing rows.</summary>
    public bool HoldsRows { get; init; }

    /// <summary>What the primary publishes, such as "barman:Physical:0/3000000". It is a stored format.</summary>
    public string Text => $"{Name}:{Kind}:{WalPosition.TextOf(Kind == SlotKind.Physical ? From : 0)}";

    /// <summary>Parses a list of <see cref="Text"/>. The names in the result need no quoting.</summary>
    public static List<Slot> ParseAll(string text) => [.. text.Split(' ').Select(Parse).OfType<Slot>()];

    private static Slot? Parse(string text) => text.Split(':') is [var name, var word, var at]
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_')
        && Enum.TryParse<SlotKind>(word, out var kind) && WalPosition.TryParseLsn(at, out var from)
        ? new Slot(name, kind, from) : null;
}

/// <summary>Decides how the slots of consumers outside the cluster follow the primary, and when an absent standby loses
/// its slot. Pure functions.</summary>
public static class SlotRules
{
    /// <summary>Precedes the name of a missing slot in what the primary publishes. It is a stored format.</summary>
    public const char MissingMark = '!';

    private const string OrIgnore = "or list it in the resource parameter ignore_slots";

    private static readonly TimeSpan s_rowsHeldFor = TimeSpan.FromMinutes(30);

    /// <summary>Returns the slots that a change of primary has lost, and that have not been created again. A slot that
    /// vanishes on the same primary was dropped on purpose.</summary>
    public static List<string> Missing(string published, bool isNewPrimary, List<Slot> own)
    {
        var earlier = published.Split(' ').Where(word => word.StartsWith(MissingMark)).Select(word => word[1..]);
        var expected = Slot.ParseAll(isNewPrimary ? published : "").Select(slot => slot.Name);
        return [.. earlier.Concat(expected).Except(own.Select(slot => slot.Name))];
    }

    /// <summary>Returns the warning for one of the <see cref="Missing"/> slots.</summary>
    public static string ProblemOfMissing(string name) =>
        $"the replication slot {name} was lost when the primary changed. Create it and set its consumer up again, {OrIgnore}";

    /// <summary>Returns the SQL expressions that bring a standby's slots in line with the primary's.</summary>
    /// <param name="known">The slots that a primary has had. Others were created on the standby, and stay.</param>
    public static IEnumerable<string> Changes(List<Slot> primary, List<Slot> own, ICollection<string> known)
    {
        var dropped = own.FindAll(slot => slot.Process == 0 && known.Contains(slot.Name)
            && IsObsolete(slot, primary.Find(one => one.Name == slot.Name)));
        foreach (var slot in dropped)
        {
            yield return $"pg_drop_replication_slot('{slot.Name}')";
        }

        foreach (var slot in primary.Where(one => one.Kind == SlotKind.Physical))
        {
            if (own.Except(dropped).FirstOrDefault(one => one.Name == slot.Name) is not { } copy)
            {
                yield return $"pg_create_physical_replication_slot('{slot.Name}', {slot.From > 0})";
            }
            else if (copy is { Kind: SlotKind.Physical, Process: 0 } && copy.From < slot.From)
            {
                yield return $"pg_replication_slot_advance('{slot.Name}', '{WalPosition.TextOf(slot.From)}')";
            }
        }
    }

    /// <summary>Returns why a consumer could not continue on a standby, or empty.</summary>
    public static string WhyUnready(List<Slot> primary, List<Slot> own) =>
        primary.Find(
            slot => slot.Kind != SlotKind.Logical && !own.Exists(copy => Covers(copy, slot))) is not { } missing ? ""
        : $"it has no usable copy of the replication slot {missing.Name} yet. Let that slot's consumer catch up. If there is none, drop the slot on the primary, {OrIgnore}";

    /// <summary>Returns what is wrong with a primary's slot, or empty.</summary>
    public static string ProblemOf(Slot slot) => slot switch
    {
        { IsLost: true } => $"the replication slot {slot.Name} was invalidated, so its consumer cannot continue. Drop the slot, and set the consumer up again",
        { Kind: SlotKind.Logical } => $"a failover would lose the logical replication slot {slot.Name}. Create it with failover = true, which needs PostgreSQL 17, {OrIgnore}",
        _ => "",
    };

    /// <summary>Returns why the unused slot of a standby must be dropped, or empty.</summary>
    /// <param name="end">The end of the WAL.</param>
    public static string WhyExpired(Slot slot, TimeSpan unused, ulong end, long freeBytes)
    {
        if (slot.HoldsRows && unused > s_rowsHeldFor)
        {
            return $"it has held back VACUUM for {s_rowsHeldFor.TotalMinutes:0} minutes";
        }

        var retained = slot.From == 0 ? 0 : (long)end - (long)slot.From;
        return retained > Math.Max(freeBytes, DiskUse.LowBytes * 2) ? "it retains more WAL than the disk has free space" : "";
    }

    // A former primary's own failover slot blocks the synchronization of the new primary's.
    private static bool IsObsolete(Slot own, Slot? primary) => own.Kind == SlotKind.Physical
        ? primary is not { Kind: SlotKind.Physical } || own.IsLost || own.HoldsRows
            || (own.From == 0) != (primary.From == 0)
        : !own.IsSynced && primary is { Kind: SlotKind.Failover };

    private static bool Covers(Slot copy, Slot slot) => copy.Name == slot.Name && copy.Kind == slot.Kind && !copy.IsLost
        && (slot.Kind == SlotKind.Physical ? copy.From <= slot.From : copy.IsSynced);
}
