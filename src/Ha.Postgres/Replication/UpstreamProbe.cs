using Ha.Databases.Promotion;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres.Replication;

/// <summary>What the other site has answered.</summary>
/// <param name="Server">Its identity and position; null if it did not answer.</param>
internal sealed record UpstreamAnswer(ReplicationAnswer.Accepted? Server, bool IsPrimary = false, string Error = "");

/// <summary>Asks the server at the address <c>upstream</c> for its role.</summary>
internal static class UpstreamProbe
{
    /// <summary>The prefix of the slots that a standby site has on the primary site.</summary>
    public const string SlotPrefix = "hasite_";

    /// <summary>The prefix of the <c>application_name</c> with which a standby site's servers connect.</summary>
    public const string NamePrefix = "site:";

    /// <summary>The setting that is "standby" on the servers of a standby site. Recovery alone would not show that the
    /// site has no primary.</summary>
    public const string RoleSetting = "ha.site";

    /// <summary>Returns the answer, and creates the given slot there if it is missing or invalidated.</summary>
    public static async Task<UpstreamAnswer> Run(PostgresSettings settings, string address, string? slot)
    {
        try
        {
            await using var connection = await ReplicationProbe.OpenDatabase(settings, address, CancellationToken.None);
            await using var query = new NpgsqlCommand(
                $"select case when pg_is_in_recovery() then current_setting('{RoleSetting}', true) else 'primary' end", connection);
            var role = await query.ExecuteScalarAsync() as string;
            if (role is not (SiteRules.Primary or SiteRules.Standby))
            {
                return new(null, Error: "that server is only a standby; use the site's virtual IP");
            }

            if (slot is not null && role == SiteRules.Primary)
            {
                var named = $"from pg_replication_slots where slot_name = '{slot}'";
                query.CommandText = $"select pg_drop_replication_slot(slot_name) {named} and wal_status = 'lost' and not active; "
                    + $"select pg_create_physical_replication_slot('{slot}') where not exists (select {named})";
                await query.ExecuteNonQueryAsync();
            }

            // The position is read after the role, so that it is final if the site is read-only.
            return await ReplicationProbe.Run(settings, address, from: null, CancellationToken.None) switch
            {
                ReplicationAnswer.Accepted server => new(server, role == SiteRules.Primary),
                ReplicationAnswer.Refused refused => new(null, Error: refused.Text),
                var other => new(null, Error: (other as ReplicationAnswer.Unreachable)?.Text ?? ""),
            };
        }
        catch (Exception e) when (PostgresServer.IsExpected(e) || e is OperationCanceledException)
        {
            return new(null, Error: SafeText.Of(e.InnerException?.Message ?? e.Message));
        }
    }
}
