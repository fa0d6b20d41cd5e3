using Ha.InformationBase.Model;
using Ha.Resources.Workload;
using Npgsql;

namespace Ha.Postgres.Workload;

/// <summary>The <c>ha test failover</c> workload for PostgreSQL. Clients insert and read rows while faults are
/// injected; the table is then read back, so that the history can be checked for lost writes.</summary>
public static class PostgresWorkload
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>Creates the test table, runs the clients, and reads back the final rows.</summary>
    /// <param name="during">Runs concurrently with the clients and injects the faults.</param>
    /// <param name="cancel">Stops the clients early. The table is still read.</param>
    /// <exception cref="NpgsqlException">No server was reachable at the start, or none accepted writes within the
    /// settle timeout after the end.</exception>
    public static async Task<WorkloadHistory> Run(
        WorkloadPlan plan, Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel)
    {
        var (connector, patient) = (ConnectorOf(plan, time), PatientConnectorOf(plan, time));

        // An unreachable address is reported soon, but a loaded primary gets more time to create the table.
        await ExecuteWithRetry(patient, "select 1", s_timeout * 2, TimeSpan.Zero, time);
        await ExecuteWithRetry(
            patient,
            $"drop table if exists {plan.Table}; create table {plan.Table} "
            + "(writer int, number int, timeline int, primary key (writer, number))",
            WorkloadPlan.PrepareTimeout, s_timeout, time);
        var (attempts, reads, length) = await WorkloadRun.Clients(
            plan, now => new PostgresClient(connector, plan, time, now), during, time, cancel);

        // Commit one write first, so that the final rows are read from a working primary. They are read without the
        // index, which could hide duplicates.
        await ExecuteWithRetry(
            connector, $"insert into {plan.Table} values (0, 0, 0) on conflict do nothing",
            s_timeout, plan.SettleTimeout, time);
        return new WorkloadHistory(
            [.. attempts.SelectMany(each => each)], [.. reads], await Rows(plan, connector, time), length);
    }

    /// <summary>Drops the test table.</summary>
    public static async Task Clean(WorkloadPlan plan, TimeProvider time)
    {
        await using var connection = await Connect(PatientConnectorOf(plan, time), time);
        await using var command = new NpgsqlCommand($"drop table if exists {plan.Table}", connection);
        await command.ExecuteNonQueryAsync();
    }

    private static PrimaryConnector ConnectorOf(WorkloadPlan plan, TimeProvider time) =>
        new(ConnectionOf(plan), plan, time);

    // The limit of an attempt is for the measurement. A busy server can need longer for the first connection.
    private static PrimaryConnector PatientConnectorOf(WorkloadPlan plan, TimeProvider time) =>
        ConnectorOf(plan with { AttemptTimeout = s_timeout + plan.AttemptTimeout }, time);

    private static async Task<NpgsqlConnection> Connect(PrimaryConnector connector, TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(s_timeout, time);
        return await connector.Open(deadline.Token);
    }

    private static NpgsqlConnectionStringBuilder ConnectionOf(WorkloadPlan plan) => new()
    {
        Database = plan.Database,
        Username = plan.User,
        Password = plan.Password,
        Pooling = false,
        Timeout = Math.Max(1, (int)Math.Ceiling(plan.AttemptTimeout.TotalSeconds)),
        CommandTimeout = 0,
        CancellationTimeout = -1,
        GssEncryptionMode = GssEncryptionMode.Disable,
        ApplicationName = "ha test failover",
    };

    private static Task ExecuteWithRetry(
        PrimaryConnector connector, string text, TimeSpan each, TimeSpan limit, TimeProvider time) => WithRetry(
        async cancel =>
        {
            await using var connection = await connector.Open(cancel);
            await using var command = new NpgsqlCommand(text, connection);
            return await command.ExecuteNonQueryAsync(cancel);
        },
        each, limit, time);

    private static Task<T> WithRetry<T>(
        Func<CancellationToken, Task<T>> act, TimeSpan each, TimeSpan limit, TimeProvider time) => WorkloadRun.Retry(
        act, e => e is NpgsqlException or IOException,
        e => new NpgsqlException("no primary responded before the timeout", e), each, limit, time);

    private static Task<ValueList<WorkloadRow>> Rows(
        WorkloadPlan plan, PrimaryConnector connector, TimeProvider time) => WithRetry(
        async cancel =>
        {
            await using var connection = await connector.Open(cancel);
            await using var command = new NpgsqlCommand(
                "set enable_indexscan = off; set enable_indexonlyscan = off; set enable_bitmapscan = off; "
                + $"select writer, number, timeline from {plan.Table} where writer > 0",
                connection);
            await using var reader = await command.ExecuteReaderAsync(cancel);
            var rows = new List<WorkloadRow>();
            while (await reader.ReadAsync(cancel))
            {
                rows.Add(new WorkloadRow(reader.GetInt32(0), reader.GetInt32(1), reader.GetInt32(2)));
            }

            return rows.ToValueList();
        },
        plan.SettleTimeout, plan.SettleTimeout, time);
}
