using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;

namespace Ha.Tests.Mariadb;

/// <summary>The voters, the points and the promotion checks together, against a world in which replicas' servers end
/// with rows that they have not applied, are cut off and come back by themselves, see the record late, and primaries
/// are lost at any moment: whoever is promoted has every acknowledged transaction.</summary>
public sealed class MariadbPromiseTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void No_promotion_loses_what_was_acknowledged(int nodes)
    {
        var (promotions, acknowledged) = (0, 0);
        for (var seed = 1; seed <= 250; seed++)
        {
            var world = new World(nodes, new Random((seed * 31) + nodes));
            for (var step = 0; step < 800; step++)
            {
                var trouble = world.Step();
                Assert.True(trouble.Length == 0, $"seed {seed}, step {step}: {trouble}");
            }

            promotions += world.Promotions;
            acknowledged += world.Acknowledged;
        }

        // The world is no desert: a test in which nothing happens shows nothing.
        Assert.True(promotions > 500 && acknowledged > 5_000, $"{promotions} promotions, {acknowledged} acknowledged");
    }

    [Theory]
    [InlineData("restart forgotten")]
    [InlineData("silence believed for ever")]
    public void A_rule_that_is_left_out_is_missed(string mistake)
    {
        var isFound = false;
        for (var seed = 1; seed <= 2_000 && !isFound; seed++)
        {
            var world = new World(3, new Random(seed)) { Mistake = mistake };
            for (var step = 0; step < 800 && !isFound; step++)
            {
                isFound = world.Step().Length > 0;
            }
        }

        Assert.True(isFound);
    }

    private sealed class Server
    {
        public List<int> Log { get; } = [];

        public int Applied { get; set; }

        public int Era { get; set; }

        public bool IsOn { get; set; } = true;

        public bool IsConnected { get; set; }

        public bool IsAcknowledging { get; set; }

        public bool IsComplete { get; set; } = true;

        public SyncRecord? Seen { get; set; }

        public ReplicaAttribute Word { get; set; } = new(0, false, default, default);
    }

    private sealed class World
    {
        private readonly Random _random;
        private readonly ValueList<string> _names;
        private readonly SortedDictionary<string, Server> _servers = new(StringComparer.Ordinal);
        private readonly HashSet<int> _acknowledged = [];
        private readonly Dictionary<string, long> _silent = new(StringComparer.Ordinal);
        private string? _primary = "n1";
        private SyncRecord _record = SyncStandbyMachine.AtPromotion("n1", null, 1, 0);
        private (long Number, int At) _point;
        private int _ids;

        public World(int nodes, Random random)
        {
            _random = random;
            _names = Enumerable.Range(1, nodes).Select(number => $"n{number}").ToValueList();
            foreach (var name in _names)
            {
                _servers[name] = new Server { Era = 1, Seen = _record };
            }
        }

        public string Mistake { get; init; } = "";

        public int Promotions { get; private set; }

        public int Acknowledged => _acknowledged.Count;

        public string Step()
        {
            if (_primary is null)
            {
                return Elect();
            }

            var name = _names[_random.Next(_names.Count)];
            var (server, primary) = (_servers[name], _servers[_primary]);
            switch (_random.Next(16))
            {
                case < 4:
                    primary.Log.Add(++_ids);
                    primary.Applied = primary.Log.Count;
                    break;
                case < 7:
                    foreach (var other in _names.Where(one => one != _primary))
                    {
                        Receive(_servers[other], _random.Next(4));
                    }

                    break;
                case 7 when name != _primary:
                    server.Applied += _random.Next(server.Log.Count - server.Applied + 1);
                    break;
                case 8 when name != _primary && _random.Next(3) == 0:
                    End(server);
                    break;
                case 9 when name != _primary:
                    // The wire: the server itself connects again, whatever its agent knows.
                    server.IsConnected = server.IsOn && !server.IsConnected;
                    break;
                case 10 or 11 when name != _primary:
                    Care(name, server);
                    break;
                case 12 or 13:
                    server.Seen = _record;
                    break;
                case 14:
                    Look();
                    break;
                case 15 when _random.Next(12) == 0:
                    _primary = null;
                    return "";
            }

            return "";
        }

        private void Receive(Server server, int count)
        {
            if (!server.IsOn || !server.IsConnected || server.Era != _record.Reached.Timeline)
            {
                return;
            }

            var log = _servers[_primary!].Log;
            server.Log.AddRange(log.Skip(server.Log.Count).Take(count));
            if (server.IsAcknowledging)
            {
                _acknowledged.UnionWith(server.Log);
            }
        }

        // What was received and not applied is lost with the server's end.
        private void End(Server server)
        {
            var isRest = server.Applied == server.Log.Count;
            server.Log.RemoveRange(server.Applied, server.Log.Count - server.Applied);
            (server.IsOn, server.IsConnected, server.IsAcknowledging) = (false, false, false);
            server.IsComplete = (server.IsComplete && isRest && _random.Next(2) == 0) || Mistake == "restart forgotten";
            server.Word = server.IsComplete
                ? server.Word : server.Word with { RequiredPoint = ReplicaAttribute.Unreachable };
        }

        // What its agent does, by the record that it has seen.
        private void Care(string name, Server server)
        {
            var record = server.Seen!;
            var era = record.Reached.Timeline;
            if (!server.IsOn)
            {
                server.Word = server.Word with { NotAckingSerial = record.Serial, IsFollowing = false };
                server.IsOn = _random.Next(2) == 0;
                return;
            }

            if (record.Primary == name)
            {
                return;
            }

            if (server.Era != era || !server.Word.IsFollowing)
            {
                Turn(name, server, record);
                return;
            }

            // It may have heard of the point late, and never of one that another primary took.
            if (server.IsConnected && era == _record.Reached.Timeline && _point.Number > 0
                && server.Log.Count >= _point.At)
            {
                server.Word = server.Word with { ReachedPoint = new WalPosition(era, (ulong)_point.Number) };
            }

            server.IsComplete |= server.Word.IsComplete;
            if (!server.IsAcknowledging
                && SyncStandbyMachine.MayAcknowledge(record, name, server.IsComplete, server.Word.NotAckingSerial))
            {
                server.Word = server.Word with { NotAckingSerial = null };
                server.IsAcknowledging = true;
            }
            else if (!server.IsAcknowledging)
            {
                server.Word = server.Word with { NotAckingSerial = record.Serial };
            }
        }

        private void Turn(string name, Server server, SyncRecord record)
        {
            var own = new WalPosition(server.Era, (ulong)server.Log.Count);
            if (!SyncStandbyMachine.IsPrefix(record, own))
            {
                if (record.Primary != _primary || record.Reached.Timeline != _record.Reached.Timeline)
                {
                    return;
                }

                // A fresh copy.
                server.Log.Clear();
                server.Log.AddRange(_servers[_primary].Log);
                (server.IsComplete, server.IsAcknowledging) = (true, false);
            }

            server.Applied = server.Log.Count;
            server.Era = record.Reached.Timeline;
            var may = SyncStandbyMachine.MayAcknowledge(record, name, server.IsComplete, server.Word.NotAckingSerial);
            var next = new WalPosition(
                server.Era, (ulong)(server.Era == _record.Reached.Timeline ? _point.Number : 0) + 2);
            server.Word = new ReplicaAttribute(
                may ? null : record.Serial, true, server.Word.ReachedPoint, may ? server.Word.RequiredPoint : next);
            (server.IsAcknowledging, server.IsConnected) = (may, true);
        }

        // What the primary's agent does.
        private void Look()
        {
            var era = _record.Reached.Timeline;
            long NumberOf(WalPosition point) => point.Timeline == era ? (long)point.Lsn : 0;
            foreach (var (name, server) in _servers.Where(pair => pair.Key != _primary))
            {
                var isSilent = server.Word.NotAckingSerial == _record.Serial
                    || (Mistake == "silence believed for ever" && server.Word.NotAckingSerial is not null);
                if (!isSilent)
                {
                    _silent.Remove(name);
                }
                else
                {
                    _silent.TryAdd(name, _point.Number);
                }
            }

            switch (SyncStandbyMachine.Next(new SyncStandbyView(
                _primary!, _record, _point.Number,
                _servers.Where(pair => pair.Key != _primary).Select(pair => new MariadbReplicaView(
                    pair.Key, pair.Value.Word.IsFollowing, _silent.TryGetValue(pair.Key, out var since) ? since : null,
                    NumberOf(pair.Value.Word.ReachedPoint), NumberOf(pair.Value.Word.RequiredPoint))).ToValueList())))
            {
                case SyncStandbyStep.Commit commit:
                    _record = commit.Record;
                    break;
                case SyncStandbyStep.NewPoint mark:
                    _point = (mark.Number, _servers[_primary!].Log.Count);
                    break;
            }
        }

        private string Elect()
        {
            var candidate = _names[_random.Next(_names.Count)];
            if (candidate == _record.Primary && _random.Next(3) > 0)
            {
                return "";
            }

            var answering = _names.Where(
                name => name != candidate && name != _record.Primary && _random.Next(4) > 0).ToList();
            if (ReportOf(candidate) is not { } own)
            {
                // Its server is begun again.
                _servers[candidate].IsOn = true;
                return "";
            }

            switch (PromotionChecks.Decide(new PromotionView(
                new ClusterView("db", candidate, _record, _names, _names)
                {
                    Reports = answering.Select(ReportOf).OfType<DataReport>().ToValueList(),
                },
                own, new DatabasePolicy())))
            {
                case PromotionAnswer.AfterCatchUp after:
                    _servers[candidate].Log.Clear();
                    _servers[candidate].Log.AddRange(_servers[after.Node].Log);
                    _servers[candidate].Era = after.Position.Timeline;
                    return Promote(candidate);
                case PromotionAnswer.Yes:
                    return Promote(candidate);
                default:
                    return "";
            }
        }

        // Whoever answers receives nothing more.
        private DataReport? ReportOf(string name)
        {
            var server = _servers[name];
            server.IsConnected = false;
            return server.IsOn && (server.IsComplete || name == _record.Primary)
                ? new DataReport(name, 1, new WalPosition(server.Era, (ulong)server.Log.Count), IsAtRest: true) : null;
        }

        private string Promote(string name)
        {
            var server = _servers[name];
            _record = SyncStandbyMachine.AtPromotion(name, _record, 1, (ulong)server.Log.Count);
            (_primary, _point, Promotions) = (name, default, Promotions + 1);
            _silent.Clear();
            (server.Seen, server.Applied, server.Era) = (_record, server.Log.Count, _record.Reached.Timeline);
            (server.IsOn, server.IsAcknowledging, server.IsConnected, server.IsComplete) = (true, false, false, true);
            server.Word = new ReplicaAttribute(0, false, default, default);
            return _acknowledged.FirstOrDefault(id => !server.Log.Contains(id)) is var lost and > 0
                ? $"{name} was promoted without {lost} ({_record.Text})" : "";
        }
    }
}
