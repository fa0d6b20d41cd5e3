using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ha.Daemon.Events;
using Ha.History;

namespace Ha.Tests.History;

/// <summary>The history in a database on a server: a real one, made for the test.</summary>
[Trait("Tier", "full/databases")]
public sealed class HistoryServerTests : IDisposable
{
    private static readonly DateTimeOffset s_begin = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-history-").FullName;
    private readonly List<PastEvent> _events = [];
    private readonly List<string> _news = [];
    private long _newest = long.MaxValue;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Requires(Need.Postgres, Need.Mariadb)]
    [InlineData("postgresql")]
    [InlineData("mariadb")]
    public async Task It_keeps_what_happened_while_it_is_there_and_the_node_keeps_it_while_it_is_not(string kind)
    {
        using var server = new TestServer(kind, Path.Combine(_folder, "server"));
        Happen(1, 2, 3);
        using (var first = Keep(server, "n1"))
        {
            first.NotifyNewItems();
            await Until(first, "1 2 3", isKept: true);
        }

        // Another node has its own in the same database.
        using (var other = Keep(server, "n2"))
        {
            _events.RemoveAt(0);
            other.NotifyNewItems();
            await Until(other, "2 3", isKept: true);
        }

        // Away when the node starts, and for a while after it.
        server.Stop();
        Happen(4);
        using (var away = Keep(server, "n1"))
        {
            away.NotifyNewItems();
            Eventually.True(() => Told() >= 1);
            Assert.StartsWith("Cannot write the event history (", _news[0], StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", string.Join(' ', _news), StringComparison.Ordinal);
            var answer = await away.Read("events", new HistoryQuery { Max = 9 }, CancellationToken.None);
            Assert.Equal(4, Assert.Single(answer.Items).Number);
            Assert.Contains(server.Address.ToString(), answer.Error, StringComparison.Ordinal);

            server.Start();
            await Until(away, "1 2 3 4", isKept: true);
        }

        // A cluster that is made anew keeps the old one's beside its own.
        lock (_events)
        {
            _events.Clear();
        }

        Happen(1);
        _newest = 1;
        using var anew = Keep(server, "n1");
        anew.NotifyNewItems();
        await Until(anew, "1", isKept: true);
        Assert.Contains(_news, text => text.Contains("moved to n1/events.old-1", StringComparison.Ordinal));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_journal_table_with_a_short_message_column_is_widened_and_keeps_its_rows()
    {
        using var server = new TestServer("mariadb", Path.Combine(_folder, "server"));
        using var store = Keep(server, "n1");
        Happen(1);
        store.NotifyNewItems();
        await Until(store, "1", isKept: true);
        server.Ask("ha", ["ALTER TABLE journal MODIFY message VARBINARY(255) NOT NULL, DROP INDEX journal_by_stream"]);
        lock (_events)
        {
            _events.Add(new PastEvent { Number = 2, At = s_begin, Text = new string('x', 100_000) });
        }

        store.NotifyNewItems();
        await Until(store, "1 2", isKept: true);
    }

    private int Told()
    {
        lock (_news)
        {
            return _news.Count;
        }
    }

    private void Happen(params int[] numbers)
    {
        lock (_events)
        {
            _events.AddRange(numbers.Select(number => new PastEvent
            {
                Number = number, At = s_begin.AddSeconds(number), Text = $"it's event {number} \0 \ud83d\ude00",
            }));
        }
    }

    private HistoryStore Keep(TestServer server, string owner) => new(
        new HistorySettings(Path.Combine(_folder, owner, "history.db"))
        {
            Server = new HistoryServer(server.Address, owner),
            Password = () => ("", "hunter2"),
            FlushInterval = TimeSpan.Zero,
            WriteDelay = TimeSpan.Zero,
            RetryInterval = TimeSpan.FromMilliseconds(100),
        },
        [new HistoryStream("events", 100, After, () => Volatile.Read(ref _newest))],
        HistoryProcess.Run,
        news =>
        {
            lock (_news)
            {
                _news.Add(news.Text);
            }
        });

    private IReadOnlyList<HistoryItem> After(long number)
    {
        lock (_events)
        {
            return [.. _events.Where(item => item.Number > number)];
        }
    }

    // Asks until the answer is the expected one, and nothing waits beside the database.
    private Task Until(HistoryStore keeper, string expected, bool isKept) => Eventually.EqualAsync(
        expected,
        async () =>
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            var answer = await keeper.Read("events", new HistoryQuery { Max = 100 }, limit.Token);
            var isSpooled = isKept && Directory.EnumerateFiles(_folder, "history.db.*", SearchOption.AllDirectories)
                .Any(file => file.EndsWith(".new", StringComparison.Ordinal) || file.EndsWith(".taken", StringComparison.Ordinal));
            return string.Join(' ', answer.Items.Select(item => item.Number)) + answer.Error + (isSpooled ? " (not yet written)" : "");
        },
        () => string.Join("; ", _news));

    /// <summary>A server of the machine's own packages, on a port and in a folder of its own.</summary>
    private sealed class TestServer : IDisposable
    {
        private readonly string _folder;
        private readonly bool _isPostgres;
        private readonly int _port = TestPorts.Next();
        private Process? _process;

        public TestServer(string kind, string folder)
        {
            (_folder, _isPostgres) = (folder, kind == "postgresql");
            Directory.CreateDirectory(folder);
            Address = new Uri($"{kind}://ha@127.0.0.1:{_port}/ha{(_isPostgres ? "" : "?sslmode=disable")}");
            if (_isPostgres)
            {
                File.WriteAllText(Path.Combine(folder, "password"), "hunter2");
                Run("chown", "-R", "postgres", folder);
                Run("chmod", "755", Path.GetDirectoryName(folder)!);
                Run(
                    "setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", Postgres("initdb"), "-D", Data, "-U", "ha",
                    "-A", "scram-sha-256", "--pwfile", Path.Combine(folder, "password"), "--no-sync", "-E", "UTF8");
            }
            else
            {
                Run(
                    "mariadb-install-db", "--no-defaults", $"--datadir={Data}", $"--tmpdir={folder}",
                    "--auth-root-authentication-method=normal", "--user=root");
            }

            Start();
            Ask(
                _isPostgres ? "postgres" : "mysql",
                _isPostgres ? ["CREATE DATABASE ha"]
                : ["CREATE DATABASE ha", "CREATE USER ha@'127.0.0.1' IDENTIFIED BY 'hunter2'", "GRANT ALL ON ha.* TO ha@'127.0.0.1'"]);
        }

        public Uri Address { get; }

        private string Data => Path.Combine(_folder, "data");

        public void Start()
        {
            string[] words = _isPostgres
                ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", Postgres("postgres"), "-D", Data, "-p", $"{_port}",
                    "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "fsync=off"]
                : ["mariadbd", "--no-defaults", "--user=root", $"--datadir={Data}", $"--port={_port}", "--bind-address=127.0.0.1",
                    $"--socket={_folder}/socket", $"--tmpdir={_folder}", "--skip-name-resolve"];
            _process = Process.Start(new ProcessStartInfo(words[0], words[1..])
            {
                RedirectStandardError = true, RedirectStandardOutput = true,
            })!;
            _process.OutputDataReceived += static (_, _) => { };
            _process.ErrorDataReceived += static (_, _) => { };
            _process.BeginErrorReadLine();
            _process.BeginOutputReadLine();
            Eventually.True(IsThere, "the server to start");
        }

        public void Stop()
        {
            Run("kill", _isPostgres ? "-QUIT" : "-TERM", $"{_process!.Id}");
            _process.WaitForExit();
            _process.Dispose();
            _process = null;
        }

        public void Dispose()
        {
            if (_process is not null)
            {
                Stop();
            }
        }

        private static string Postgres(string program) => $"/usr/lib/postgresql/15/bin/{program}";

        private bool IsThere()
        {
            using var socket = new TcpClient();
            try
            {
                socket.Connect(IPAddress.Loopback, _port);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        }

        public void Ask(string database, string[] statements)
        {
            foreach (var statement in statements)
            {
                if (_isPostgres)
                {
                    Run("env", "PGPASSWORD=hunter2", "psql", "-q", "-h", "127.0.0.1", "-p", $"{_port}", "-U", "ha", "-d", database, "-c", statement);
                }
                else
                {
                    Run("mariadb", "--no-defaults", $"--socket={_folder}/socket", "-u", "root", "-e", statement, database);
                }
            }
        }

        // A server that was just started may still say that it starts.
        private static void Run(params string[] words)
        {
            var said = "";
            Eventually.True(Succeeds, string.Join(' ', words), () => said);

            bool Succeeds()
            {
                using var process = Process.Start(new ProcessStartInfo(words[0], words[1..])
                {
                    RedirectStandardError = true, RedirectStandardOutput = true, WorkingDirectory = "/",
                })!;
                var error = process.StandardError.ReadToEndAsync();
                said = process.StandardOutput.ReadToEnd() + error.Result;
                process.WaitForExit();
                return process.ExitCode == 0;
            }
        }
    }
}
