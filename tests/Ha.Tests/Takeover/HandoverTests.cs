using Ha.Api;
using Ha.Cli.Commands.Takeover;

namespace Ha.Tests.Takeover;

/// <summary>The handover on three simulated hosts, whose commands are killed and whose steps fail at random.</summary>
public sealed class HandoverTests
{
    [Fact]
    public async Task Interruptions_never_give_two_managers_or_an_old_state_and_a_repetition_finishes()
    {
        for (var seed = 0; seed < 1500; seed++)
        {
            var (random, world) = (new Random(seed), new World(seed));
            for (var round = 0; round < 6; round++)
            {
                (world.StepsUntilFault, world.Kills) = (random.Next(90), random.Next(3) > 0);
                await world.Run((Manager)random.Next(2));
                world.LetTimePass(resumesByHand: random.Next(5) == 0);
            }

            // After an interrupted return without a snapshot, that return must be finished first.
            var wanted = (Manager)random.Next(2);
            world.StepsUntilFault = -1;
            if (await world.Run(wanted) == ExitCode.Refused)
            {
                Assert.Equal(0, await world.Run(HandoverRules.Other(wanted)));
                Assert.Equal(0, await world.Run(wanted));
            }

            Assert.True(world[wanted] is { Mode: ManagerState.Managing, Running.Count: 3 }, $"seed {seed}");
            Assert.Empty(world[HandoverRules.Other(wanted)].Running);
        }
    }

    [Fact]
    public async Task A_cluster_in_maintenance_mode_stays_in_it()
    {
        var world = new World(0);
        world[Manager.Pacemaker].Mode = ManagerState.Paused;
        Assert.Equal(0, await world.Run(Manager.HaCluster));
        Assert.Equal(ManagerState.Paused, world[Manager.HaCluster].Mode);
    }

    [Fact]
    public async Task A_planned_action_leaves_the_cluster_frozen()
    {
        var world = new World(0) { Planned = ["stop web on n0"] };
        Assert.Equal(ExitCode.NotAchieved, await world.Run(Manager.HaCluster));
        Assert.Equal(ManagerState.Frozen, world[Manager.HaCluster].Mode);
    }

    private sealed class Cluster
    {
        public HashSet<int> Running { get; } = [];

        public ManagerState Mode { get; set; } = ManagerState.Starting;

        /// <summary>The number of failovers that its CIB knows.</summary>
        public int Knows { get; set; }
    }

    private sealed class World(int seed)
    {
        private readonly Cluster[] _clusters = [new() { Running = { 0, 1, 2 }, Mode = ManagerState.Managing }, new()];
        private readonly HandoverRecord?[] _records = new HandoverRecord?[3];
        private int _failovers;

        public int StepsUntilFault { get; set; } = -1;

        public bool Kills { get; set; }

        public string[] Planned { get; init; } = [];

        public Cluster this[Manager manager] => _clusters[(int)manager];

        public void LetTimePass(bool resumesByHand)
        {
            foreach (var one in _clusters.Where(one => one.Running.Count == 3))
            {
                one.Mode = resumesByHand && one.Mode == ManagerState.Frozen ? ManagerState.Managing : one.Mode;
                Verify();
                one.Knows = one.Mode == ManagerState.Managing ? ++_failovers : one.Knows;
            }
        }

        // Without a synchronization context, each host continues on the thread that completes its task.
        public Task<int> Run(Manager wanted) => Task.Run(() =>
        {
            var waiting =
                new List<(HandoverMessage Message, TaskCompletionSource<IReadOnlyList<HandoverMessage>> Reply)>();
            var commands = Enumerable.Range(0, 3).Select(node =>
                new Handover(
                    $"n{node}", new Host(this, Manager.Pacemaker, node), new Host(this, Manager.HaCluster, node))
                {
                    Exchange = message =>
                    {
                        waiting.Add((message, new()));
                        return waiting[^1].Reply.Task;
                    },
                    Check = () =>
                        Task.FromResult(this[HandoverRules.Other(wanted)].Running.Count == 3 ? "" : "not running"),
                    Save = record => Step(() => _records[node] = record),
                    Report = _ => { },
                }.Run(wanted, _records[node])).ToList();
            while (waiting is [_, _, _] && waiting.ToList() is var round)
            {
                waiting.Clear();
                round.ForEach(one => one.Reply.SetResult([.. round.Select(each => each.Message)]));
            }

            Assert.All(commands, one => Assert.True(one.Exception?.InnerException is null or IOException, $"{one.Exception}"));
            return commands[0].IsCompletedSuccessfully ? commands[0].Result.Code : -1;
        });

        public Task Step(Action effect)
        {
            Fault();
            effect();
            Verify();
            Fault();
            return Task.CompletedTask;
        }

        private void Verify()
        {
            Assert.True(_clusters.Any(one => one.Running.Count == 0), $"seed {seed}: both managers run");
            Assert.False(_clusters.Any(one => one.Mode == ManagerState.Managing && one.Knows != _failovers), $"seed {seed}: old state");
        }

        private void Fault()
        {
            if (StepsUntilFault-- == 0)
            {
                throw Kills ? new OperationCanceledException() : new IOException("failed");
            }
        }
    }

    private sealed class Host(World world, Manager manager, int node) : IClusterManager
    {
        private Cluster Own => world[manager];

        public Task<ManagerState> State() =>
            Task.FromResult(Own.Running.Contains(node) ? Own.Mode : ManagerState.Stopped);

        public Task<bool> IsEnabled() => Task.FromResult(true);

        public async Task<Snapshot> Freeze()
        {
            await world.Step(() => Own.Mode = ManagerState.Frozen);
            return new Snapshot(manager, $"{Own.Knows}", []);
        }

        public Task Stop(Snapshot? snapshot) => world.Step(
            () => Assert.False(Own.Running.Remove(node) && Own.Mode == ManagerState.Managing, "resources were stopped"));

        public Task Prepare(Snapshot snapshot) => world.Step(() => Own.Mode = ManagerState.Starting);

        public Task Start(Snapshot? snapshot, bool isEnabled) => world.Step(() => Own.Running.Add(node));

        public Task Load(Snapshot snapshot) => world.Step(() => (Own.Mode, Own.Knows) =
            Own.Mode == ManagerState.Starting
                ? (ManagerState.Frozen, int.Parse(snapshot.Cib, null)) : (Own.Mode, Own.Knows));

        public Task<(IReadOnlyList<string> Placement, IReadOnlyList<string> Actions)> Observe() =>
            Task.FromResult<(IReadOnlyList<string>, IReadOnlyList<string>)>(([], world.Planned));

        public Task Resume(bool staysPaused) =>
            world.Step(() => Own.Mode = staysPaused ? ManagerState.Paused : ManagerState.Managing);
    }
}
