using Ha.Databases.Server;
using Ha.Postgres.Data;

namespace Ha.Postgres.Replication;

/// <summary>Decides whether the data of a stopped server can be started as a standby of another node.</summary>
public static class RejoinRules
{
    /// <summary>Returns what the server must wait for, or the reason why it must be rewound first.</summary>
    /// <param name="checkpoint">The LSN of the data's latest checkpoint.</param>
    /// <param name="primary">The LSN at which the primary's timeline began (0 if unknown), and whether it has completed
    /// the checkpoint that pg_rewind needs. Null if there is no primary.</param>
    public static (string WaitReason, Divergence? Divergence) Of(
        DataState state, ulong checkpoint, (ulong Fork, bool IsReady)? primary) => (state, primary) switch
        {
            (DataState.Empty or DataState.Standby, _) => ("", null),
            (_, null) => ("waiting for a primary", null),
            (DataState.PrimaryAtRest, { Fork: > 0 } up) when checkpoint < up.Fork => ("", null),
            (_, { IsReady: false }) => ("waiting for the primary's first checkpoint after its promotion, which pg_rewind needs", null),
            _ => ("", new Divergence("this node's server was the primary, and may have WAL that the new primary lacks") { CanRewind = true }),
        };
}
