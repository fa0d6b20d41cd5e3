using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Why an epoch does not need a voter.</summary>
public enum Absence
{
    /// <summary>The peer of a pair without fencing is only assumed to be off; see <see cref="UnfencedPairRules"/>.
    /// </summary>
    Assumed,

    /// <summary>The witness store has granted a claim against it; see <see cref="ClaimRules"/>.</summary>
    Claimed,

    /// <summary>An administrator has confirmed it off; see <see cref="LastHostRules"/>. It is also listed as
    /// <see cref="Stopped"/>.</summary>
    Confirmed,

    /// <summary>It runs no resources, because it was fenced, confirmed off or shut down cleanly.</summary>
    Stopped,
}

/// <summary>One entry of a fence basis.</summary>
public readonly record struct BasisEntry(Absence Kind, string Node)
{
    // Indexed by kind. No node's name starts with '#'.
    private static readonly string[] s_prefixes = ["#assumed-off:", "#claimed-from:", "#confirmed-off:", ""];

    /// <summary>Returns the entry of a node that runs no resources.</summary>
    public static BasisEntry Stopped(string node) => new(Absence.Stopped, node);

    /// <summary>Reads the result of <see cref="Encode"/>.</summary>
    public static BasisEntry Decode(string text)
    {
        var kind = Array.FindIndex(s_prefixes, prefix => text.StartsWith(prefix, StringComparison.Ordinal));
        return new((Absence)kind, text[s_prefixes[kind].Length..]);
    }

    /// <summary>Returns the entry as messages and <c>log.db</c> have it.</summary>
    public string Encode() => s_prefixes[(int)Kind] + Node;
}

/// <summary>Questions about a fence basis.</summary>
internal static class FenceBasisQueries
{
    extension(ValueList<BasisEntry> basis)
    {
        /// <summary>The peer that is only assumed to be off, or null.</summary>
        public string? AssumedOff => basis.Nodes(Absence.Assumed).FirstOrDefault();

        /// <summary>True if the witness store has granted a claim.</summary>
        public bool HasClaim => basis.Nodes(Absence.Claimed).Any();

        public bool Has(Absence kind, string node) => basis.Contains(new BasisEntry(kind, node));

        public bool HasStopped(string node) => basis.Has(Absence.Stopped, node);

        public IEnumerable<string> Nodes(Absence kind) => basis.Where(one => one.Kind == kind).Select(one => one.Node);
    }
}
