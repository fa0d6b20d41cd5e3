using System.Data.Common;
using System.Net;
using Ha.Api;
using Ha.Api.Procedures.ClusterTests;
using Ha.Health.Facts;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Checks;
using Ha.Resources.Secrets;
using Ha.Resources.Workload;

namespace Ha.Daemon.ClusterTests;

/// <summary>Uses the services through their virtual IPs during one step of <c>ha test cluster</c>, with the clients of
/// <c>ha test failover</c>.</summary>
/// <param name="cib">Returns the committed state.</param>
/// <param name="workloads">The kinds of database that have a client.</param>
/// <param name="secrets">Has the password of the database user.</param>
internal sealed class TestClients(Func<Cib> cib, IEnumerable<WorkloadKind> workloads, SecretStore secrets)
{
    // With more, the clients' own load would lengthen what they measure.
    private const int MaxEndpoints = 16;

    private static readonly TimeSpan s_requestInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_watchInterval = TimeSpan.FromMilliseconds(200);

    private Task<TestOutcome[]> _running = Task.FromResult<TestOutcome[]>([]);
    private string _stepId = "";

    /// <summary>Starts the clients, and returns when each database has accepted its table.</summary>
    public async Task<TestOutcome> Start(TestAction action)
    {
        Volatile.Write(ref _stepId, action.StepId);
        await _running;
        var (state, begun) = (cib(), new List<Task>());
        var clients = TestPlan.TestedEndpoints(state, action.Services).Take(MaxEndpoints)
            .Select(endpoint => Request(endpoint, action.StepId)).ToList();
        foreach (var service in action.Services.Where(_ => action.Login.DbUser is [_, ..]))
        {
            var address = TestPlan.WithFollowers(state, service).SelectMany(set => set.Members)
                .SelectMany(VirtualAddresses.Of).FirstOrDefault();
            if (DatabaseView.Find(state, service) is { } database && address is not null)
            {
                var isWriting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                clients.Add(Write(database, address, action, isWriting));
                begun.Add(Task.WhenAny(isWriting.Task, clients[^1]));
            }
        }

        _running = Task.WhenAll(clients);
        await Task.WhenAll(begun);
        return clients.Find(one => one.IsCompleted) is { } failed ? await failed : new();
    }

    /// <summary>Stops the clients, and returns what they saw.</summary>
    public async Task<TestOutcome> Stop()
    {
        Volatile.Write(ref _stepId, "");
        var all = await _running;
        return new(
            all.FirstOrDefault(one => one.Error.Length > 0)?.Error ?? "",
            Outages: all is [] ? null : [.. all.SelectMany(one => one.Outages ?? [])]);
    }

    // The clients also stop if the step has ended without this node, as when the test is canceled.
    private bool IsWanted(string stepId) => Volatile.Read(ref _stepId) == stepId && Procedure.AllOf(cib().Configuration)
        .Any(one => one is { Kind: ProcedureNames.ClusterTest, IsActive: true }
            && TestState.StepIdOf(one) == stepId);

    private async Task<TestOutcome> Request(ServiceEndpoint endpoint, string stepId)
    {
        var (check, tally) = (endpoint.Check, new ServiceTally());
        var target = new IPEndPoint(check.Address!, check.Port!.Value);
        var (began, answers) = (TimeProvider.System.GetTimestamp(), new AnswerPauses());
        async Task<string?> Send()
        {
            if (await NetworkProbe.Run(target, check.Http, check.Timeout, default) is { IsGood: false } result)
            {
                return result.Failure;
            }

            answers.Add(TimeProvider.System.GetElapsedTime(began));
            return null;
        }

        await tally.Measure(Send, s_requestInterval, began, () => IsWanted(stepId));
        var reply = tally.Reply(null);
        var outageMs = Math.Max(reply.LongestGapMs, answers.Longest.TotalMilliseconds);
        return new(
            reply.Good ? "" : $"{endpoint.Resource} does not answer at {endpoint.Target} after the step: {reply.Errors[0].Text}",
            Outages: [new TestOutage(endpoint.Resource, (long)outageMs)]);
    }

    private async Task<TestOutcome> Write(
        DatabaseView database, IPAddress address, TestAction action, TaskCompletionSource isWriting)
    {
        var (kind, login, password) = (workloads.First(one => one.Name == database.Type), action.Login, "");
        if (login.DbSecret is [_, ..] name && secrets.Find($"secret://{name}", out password) is { Length: > 0 } missing)
        {
            return new($"The password for {database.Id} is not available: {missing}");
        }

        var plan = new WorkloadPlan
        {
            Host = address.ToString(),
            Port = int.TryParse(database.Parameter("port"), provider: null, out var port) ? port : kind.Port,
            Database = login.DbName is [_, ..] ? login.DbName : kind.Database,
            User = login.DbUser!,
            Password = password.Length > 0 ? password : null,
            Table = "ha_test_cluster",
            Length = TimeSpan.FromDays(1),
            Writers = 2,
            Readers = 0,
            Pause = TimeSpan.FromMilliseconds(20),
            ReconnectDelay = s_requestInterval,
        };
        using var enough = new CancellationTokenSource();
        async Task During(CancellationToken end)
        {
            isWriting.SetResult();
            while (IsWanted(action.StepId) && !end.IsCancellationRequested)
            {
                await Task.Delay(s_watchInterval, TimeProvider.System, CancellationToken.None);
            }

            await enough.CancelAsync();
        }

        try
        {
            var verdict = WorkloadChecks.Check(await kind.Run(plan, During, TimeProvider.System, enough.Token));
            await (verdict.IsGood ? kind.Clean(plan, TimeProvider.System) : Task.CompletedTask);
            return OutcomeOf(database.Id, plan, verdict);
        }
        catch (Exception e) when (e is DbException or OperationCanceledException or IOException or ArgumentException)
        {
            var cause = (e.InnerException ?? e) is var inner and not OperationCanceledException
                ? SafeText.Of(inner.Message.Split('\n')[0]) : "no primary responded in time";
            return new($"The user {plan.User} cannot write to {database.Id} at {plan.Host}: {cause}");
        }
    }

    private static TestOutcome OutcomeOf(string id, WorkloadPlan plan, WorkloadVerdict verdict) => verdict.IsGood
        ? new(Outages: [new TestOutage(id, (long)verdict.LongestGap.TotalMilliseconds, verdict.Acknowledged)])
        : new(verdict.Lost.IsEmpty
            ? $"The rows of {id} are not those that the test wrote. Its table {plan.Table} is kept."
            : $"{id} has lost {verdict.Lost.Count} of {verdict.Acknowledged} acknowledged rows. Its table {plan.Table} is kept.");
}
