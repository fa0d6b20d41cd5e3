using System.Formats.Tar;
using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Access;
using Ha.Cli.Commands.Agents;
using Ha.Cli.Commands.Backups;
using Ha.Cli.Commands.Clusters;
using Ha.Daemon.Alerts;
using Ha.Daemon.Api;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Dbus;
using Ha.Resources.Proxy;

namespace Ha.Tests.Node;

/// <summary>Who can see a secret or become root, and what a damaged backup can do.</summary>
public sealed class SecretExposureTests : IDisposable
{
    private const string Embedded = """

        resources.app { agent = "ocf:lab:a", params { dsn = "postgresql://app:MARK1@db/app", options = "user=app,password=MARK2" } }
        alerts.chat { path = "ha:webhook", recipients = ["https://ha:MARK3@chat.example.com/MARK4"] }
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-exposure").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("postgresql://app:w@rd@db/app", "postgresql://app:*****@db/app")]
    [InlineData("user=app,password=word,ro", "user=app,password=*****,ro")]
    [InlineData("host=db password='two words' port=1", "host=db password=***** port=1")]
    [InlineData("--opt=password=word", "--opt=password=*****")]
    [InlineData("-v --password word", "-v --password *****")]
    [InlineData("https://h/hook?a=1&token=word", "https://h/hook?a=1&token=*****")]
    [InlineData("https://h/services/T01/a1B2c3D4e5F6g7H8i9J0k1L2", "https://h/services/T01/*****")]
    [InlineData("Authorization: Bearer word", "Authorization: Bearer *****")]
    [InlineData("credentials=/etc/cifs,vers=3 http://h:80/a ssh://u@h password=secret://db", null)]
    public void A_secret_inside_a_value_is_hidden(string value, string? shown) =>
        Assert.Equal(shown ?? value, EmbeddedSecrets.Hidden(value));

    [Fact]
    public async Task A_viewer_and_a_report_see_no_embedded_secret_and_the_check_warns()
    {
        await using var node = await TestNode.Start();
        var file = ClusterFileReader.ReadText(TestNode.Configuration + Embedded);
        Assert.Equal(3, file.Diagnostics.Count(item => item.Code == "HA2104"));
        var change = new CibChange.SetConfiguration(file.Configuration!, TestNode.Configuration + Embedded, null, "");
        node.Become(CibChanges.Apply(node.View.Cib, change).Cib);
        Assert.DoesNotContain("MARK", Encoding.UTF8.GetString(EncodedCibCache.BytesFor(AccessRole.Viewer, node.View.Cib)), StringComparison.Ordinal);
        Assert.Equal(["https://chat.example.com/*****"], EncodedCibCache.For(AccessRole.Viewer, node.View.Cib).Configuration.Alerts[0].Recipients);

        await CommandLine.Run(node, "report", $"{_directory}/report.tgz");
        using var text = new StreamReader(new System.IO.Compression.GZipStream(
            File.OpenRead($"{_directory}/report.tgz"), System.IO.Compression.CompressionMode.Decompress));
        var report = await text.ReadToEndAsync();
        Assert.Contains("chat.example.com", report, StringComparison.Ordinal);
        Assert.DoesNotMatch("MARK[1-4]", report);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(", access-admins = ana", false)]
    public void Enable_acl_without_a_role_is_a_warning(string roles, bool isWarned) => Assert.Equal(
        isWarned,
        ClusterFileReader.ReadText($"{TestNode.Configuration}\ncluster.properties {{ enable-acl = true{roles} }}")
            .Diagnostics.Any(item => item.Code == "HA2103"));

    [Fact]
    public async Task Root_does_not_run_an_alert_program_that_others_can_modify()
    {
        var program = $"{_directory}/alert";
        await File.WriteAllTextAsync(program, $"#!/bin/sh\ntouch {_directory}/ran\n");
        File.SetUnixFileMode(program, (UnixFileMode)0x1FF);
        Alert[] alerts = [new() { Id = "a", Path = program }];
        using var receivers = new AlertReceivers(
            new NodeSettings { StateDirectory = _directory }.OpenSecrets(), _ => { }, SiteProxy.None);
        await AlertCommands.SendTest(receivers, alerts, Cib.Empty, "n1", CancellationToken.None);
        Assert.Equal(!Environment.IsPrivilegedProcess, File.Exists($"{_directory}/ran"));
        Assert.Equal(Environment.IsPrivilegedProcess ? 1 : 0,
            AlertProgramChecks.Check(Configuration.Empty with { Alerts = [.. alerts] }).Count);
    }

    [Fact]
    public void A_scope_has_no_task_limit_unless_one_is_set_and_no_swap_with_a_memory_limit()
    {
        static DbusValue Property(string name, ulong value) =>
            new DbusValue.Structure([DbusValue.Of(name), new DbusValue.Variant(new DbusValue.Number('t', value))]);
        Assert.Contains(Property("TasksMax", ulong.MaxValue), SystemdScopes.PropertiesOf("a", 1, ResourceLimits.None));
        Assert.Contains(Property("MemorySwapMax", 0), SystemdScopes.PropertiesOf("a", 1, new(1024, null)));
    }

    [Fact]
    public void A_supplementary_group_of_the_process_gives_access()
    {
        var accounts = new HostAccounts(_ => null, name => name == "haclient" ? new(189, []) : null);
        Assert.False(new PeerCredentials(1, 1000, 1000).MayUseApi(0, accounts));
        Assert.True(new PeerCredentials(1, 1000, 1000) { Groups = [4, 189] }.MayUseApi(0, accounts));
    }

    [Fact]
    public async Task The_daemon_runs_only_the_listed_commands_for_an_admin()
    {
        foreach (var (name, words) in ((string, string[])[])[("run", []), ("web", []), ("token list", ["--state=/"])])
        {
            var answers = await AdminRelay.Run(new HostRequest(HostRequestKind.Command) { Name = name, Words = words }, "n1", "ana");
            Assert.Equal(HostAnswer.Unsupported, Assert.Single(answers).State);
        }
    }

    [Theory, InlineData("*****", HostAnswer.Failed), InlineData("a*****", HostAnswer.KeptLocal)]
    public void The_mask_is_not_stored_as_a_secret(string value, string expected)
    {
        var request = new HostRequest(HostRequestKind.SetSecret) { Name = "ipmi", Value = value };
        Assert.Equal(expected, SecretSharing.SetLocal(new SharedSecretFile(_directory), "n1", request).State);
        Assert.Equal(expected != HostAnswer.Failed, File.Exists($"{_directory}/secrets/ipmi"));
    }

    [Fact]
    public void A_shared_secret_replaces_only_its_own_earlier_value_unless_it_is_forced()
    {
        var file = new SharedSecretFile(_directory);
        string Value(string name) => File.ReadAllText($"{_directory}/secrets/{name}");
        Assert.Equal("", file.SetLocal("ipmi", "own"));
        Assert.True(file.Merge([new("ipmi", "all", 5, "n1", 0), new("db", "one", 5, "n1", 0), new("../x", "bad", 5, "n1", 0)]));
        Assert.False(file.Merge([new("db", "older", 4, "n2", 0)]));
        Assert.Equal(("own", "one", false), (Value("ipmi"), Value("db"), File.Exists($"{_directory}/x")));

        file.Merge([new("ipmi", "all", 6, "n1", 6), new("db", null, 6, "n1", 0)]);
        Assert.Equal(("all", "own", false), (Value("ipmi"), Value(".ipmi.replaced-6"), File.Exists($"{_directory}/secrets/db")));
        file.SetLocal("ipmi", "own again");
        file.Merge([new("ipmi", "next", 7, "n1", 6)]);
        Assert.Equal("own again", Value("ipmi"));
        file.SetLocal("ipmi", null);
        Assert.Equal("next", Value("ipmi"));
    }

    [Theory]
    [InlineData("a", "accept", "b", "a b")]
    [InlineData("a b", "present", "b", "b a")]
    [InlineData("b a", "finish", "b", "b")]
    [InlineData("a b", "finish", "b", null)]
    [InlineData("a", "present", "b", null)]
    public void A_rotation_step_never_drops_the_presented_key(string keys, string step, string key, string? next) =>
        Assert.Equal(next?.Split(' '), KeyRotation.Next(keys.Split(' '), step, key));

    [Theory]
    [InlineData("n1", "10.0.0.1 fd00::1", "10.0.0.1")]
    [InlineData("n1=web.example.com,10.1.0.1", "127.0.1.1 10.0.0.1", "10.0.0.1,10.1.0.1")]
    [InlineData("n1", "127.0.1.1", "resolves to 127.0.1.1")]
    [InlineData("n1", "10.0.0.1 10.0.0.2", "several addresses")]
    [InlineData("n1", "", "cannot be resolved")]
    public void A_host_name_is_stored_as_its_one_reachable_address(string text, string found, string expected)
    {
        var (node, error) = NodeArgument.Parse(
            text, _ => [.. found.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(System.Net.IPAddress.Parse)]);
        Assert.Contains(expected, node is null ? error : string.Join(',', node.Addresses), StringComparison.Ordinal);
        Assert.Equal(char.IsDigit(expected[0]), node is not null);
    }

    [Fact]
    public async Task A_damaged_backup_is_refused_and_one_without_checksums_still_opens()
    {
        await using var node = await TestNode.Start();
        await File.WriteAllTextAsync($"{_directory}/extra.conf", "address = 10.77.0.100");
        var bytes = BackupFile.Of(node.View.Cib, _directory, "/nonexistent", DateTimeOffset.UnixEpoch, "n1");
        Assert.Equal("n1", BackupFile.Read(bytes).Backup!.Node);
        Assert.All(
            Enumerable.Range(0, (bytes.Length - 1024) / 256),
                block => Assert.Null(BackupFile.Read(bytes[..(block * 256)]).Backup));
        foreach (var text in (string[])["0.100", "ocf:lab:a", "node n1"])
        {
            var damaged = bytes.ToArray();
            damaged[damaged.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) + text.Length - 1] ^= 8;
            Assert.Contains("damaged", BackupFile.Read(damaged).Error, StringComparison.Ordinal);
        }

        using var old = new MemoryStream();
        await using (var writer = new TarWriter(old, leaveOpen: true))
        {
            await using var reader = new TarReader(new MemoryStream(bytes));
            await reader.GetNextEntryAsync();
            while (await reader.GetNextEntryAsync(copyData: true) is { } entry)
            {
                await writer.WriteEntryAsync(entry);
            }
        }

        Assert.True(BackupFile.Read(old.ToArray()).Backup is { Node: null, Files.Count: 1 });
    }

    [Fact]
    public async Task A_restore_shows_the_difference_and_refuses_the_files_of_another_node()
    {
        await using var node = await TestNode.Start();
        var text = TestNode.Configuration.Replace("interval = 10s", "interval = 7s", StringComparison.Ordinal);
        var cib = node.View.Cib with { Configuration = ClusterFileReader.ReadText(text).Configuration! };
        var (path, config) = ($"{_directory}/backup.tar", $"{_directory}/node.conf");
        await File.WriteAllBytesAsync(path, BackupFile.Of(cib, "/nonexistent", "/nonexistent", DateTimeOffset.UnixEpoch, "n1"));
        await File.WriteAllTextAsync(config, $"name = n2, state-folder = \"{_directory}\", nodes-file = \"{_directory}/nodes.conf\"");

        Assert.Contains("7s", (await CommandLine.Run(node, "restore", path, "--dry-run")).Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Refused, (await CommandLine.Run(node, "restore", path, "--host", "--config", config)).Code);
        node.Become(CibChanges.Apply(node.View.Cib, new CibChange.StartEpoch(
            4, [new EpochMember("n1", "i1"), new EpochMember("n2", "new")], ["n1", "n2"], "n1", [], 2)).Cib);
        Assert.Equal(ExitCode.NoCoordinator, (await CommandLine.Run(node, "restore", path, "--dry-run")).Code);
        Assert.Empty(node.Proposed);
    }
}
