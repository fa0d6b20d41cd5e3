namespace Ha.Resources.Workload;

/// <summary>Runs a failover test: creates the test table, runs the clients, and reads back the final rows.</summary>
/// <param name="during">Runs concurrently with the clients and injects the faults.</param>
/// <param name="cancel">Stops the clients early. The table is still read.</param>
public delegate Task<WorkloadHistory> WorkloadRunner(
    WorkloadPlan plan, Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel);

/// <summary>A kind of database that <c>ha test failover</c> can test.</summary>
/// <param name="Name">The name of its agent.</param>
/// <param name="Port">The default port.</param>
/// <param name="Database">The default database for the test table.</param>
/// <param name="User">The default user.</param>
/// <param name="Run">Runs the test.</param>
/// <param name="Clean">Drops the test table.</param>
/// <param name="PasswordName">The environment variable that holds the password; null if the client library finds the
/// password itself.</param>
public sealed record WorkloadKind(
    string Name, int Port, string Database, string User, WorkloadRunner Run,
        Func<WorkloadPlan, TimeProvider, Task> Clean,
    string? PasswordName = null);
