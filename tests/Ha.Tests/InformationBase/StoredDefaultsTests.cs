using Ha.Api.Views;
using Ha.Daemon.Hosts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Secrets;

namespace Ha.Tests.InformationBase;

/// <summary>What a cluster stores in place of, or in addition to, what a file says.</summary>
public sealed class StoredDefaultsTests : IDisposable
{
    private const string Head = "cluster { name = t, properties.fencing-enabled = false }, nodes { n1.id = 1, n2.id = 2 }\n";
    private const string Database = "resources.db.agent = \"ha:mariadb\", clones.dbs { of = db, meta.promotable = true }";
    private const string Checked = "resources.app { agent = \"systemd:app\", check.command = [/bin/true] }";

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-stored").FullName;
    private readonly SecretStore _store;
    private readonly ConfigurationSecrets _secrets;
    private Cib _cib = new();

    public StoredDefaultsTests()
    {
        _store = new SecretStore(_directory, null);
        _secrets = new ConfigurationSecrets(
            _store,
            (values, _) => Task.FromResult(string.Concat(values.Select(one => _store.Save(one.Key, one.Value)))));
        var members = MemberList.Parse("1 2; 1 n1 1 - 0 192.0.2.1; 2 n2 1 - 0 192.0.2.2")!;
        _cib = CibChanges.Apply(_cib, members.Replacing(_cib.Configuration, "")).Cib;
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("params.password = hunter2 }", "hunter2", true)]
    [InlineData("params { user = password, \"password\": \"hunter2 \\\"x\\\"\" } }", "hunter2 \"x\"", true)]
    [InlineData("params { db_password = hunter2, password = hunter2 } }", "hunter2", true)]
    [InlineData("params.password = hunter2 x }", "hunter2 x", false)]
    [InlineData("params.password = \"hunter2\"\"x\" }", "hunter2x", false)]
    [InlineData("params.password = \"\"\"hunter2\"\"\" }", "hunter2", false)]
    public async Task A_password_reaches_neither_configuration_nor_text(string line, string value, bool keepsText)
    {
        var text = $"# A comment.\r\nresources.app {{ agent = \"ocf:lab:a\", {line}\r\n";
        var change = await Apply(text);
        Assert.DoesNotContain("hunter2", System.Text.Encoding.UTF8.GetString(CibCodec.Encode(change)), StringComparison.Ordinal);
        Assert.Equal(value, _store.ValueOf(Parameter("app", "password")!));
        Assert.Equal(keepsText, change.SourceText.Contains("# A comment.", StringComparison.Ordinal));
        Assert.Empty(ConfigurationDiff.Of(Read(change.SourceText), change.Configuration));
        Assert.Equal(change, await Apply(text));
    }

    [Fact]
    public async Task A_new_password_gets_a_new_name_and_the_old_one_stays_for_a_rollback()
    {
        await Apply("resources.app { agent = \"ocf:lab:a\", params.password = one }");
        var first = Parameter("app", "password")!;
        await Apply("resources.app { agent = \"ocf:lab:a\", params.password = two }");
        Assert.Equal(("one", "two"), (_store.ValueOf(first), _store.ValueOf(Parameter("app", "password")!)));
    }

    [Fact]
    public async Task What_an_earlier_release_has_stored_stays_as_it_is()
    {
        const string Text = $"{Database}\n{Checked}\nresources.app.params.password = old";
        _cib = CibChanges.Apply(_cib, new CibChange.SetConfiguration(Read(Head + Text), "", null, "")).Cib;
        var before = _cib.Configuration;
        await Apply(Text);
        Assert.Empty(ConfigurationDiff.Of(before, _cib.Configuration));
        Assert.Empty(_store.Names());
    }

    [Fact]
    public async Task A_new_MariaDB_gets_a_replication_password_and_keeps_it()
    {
        await Apply(Database);
        var password = _store.ValueOf(Parameter("db", "replication_password")!);
        Assert.Equal(32, password!.Length);
        await Apply("");
        await Apply(Database);
        await Apply(Database);
        Assert.Equal(password, _store.ValueOf(Parameter("db", "replication_password")!));
    }

    [Fact]
    public void The_secret_of_the_last_dissolved_cluster_is_found()
    {
        var settings = new Ha.Daemon.Settings.NodeSettings { StateDirectory = _directory };
        Assert.Equal("", new SecretStore($"{_directory}/dissolved-1/secrets", null).Save("db.password", "old"));
        Assert.Equal("", new SecretStore($"{_directory}/dissolved-2/secrets", null).Save("db.password", "last"));
        Assert.Equal("last", ClusterState.DissolvedSecret(settings, "db.password"));
        Assert.Null(ClusterState.DissolvedSecret(settings, "other"));
    }

    [Fact]
    public async Task A_file_is_inspected_with_the_generated_passwords_that_exist()
    {
        IEnumerable<string> Inspected() =>
            GeneratedPasswords.NamesIn(GeneratedPasswords.AddExistingTo(_cib.Configuration, Read(Head + Database)));
        Assert.Empty(Inspected());
        await Apply(Database);
        Assert.Equal(["db.replication_password"], Inspected());
    }

    [Theory]
    [InlineData("", "nobody")]
    [InlineData("resources.app.check.user = root", "root")]
    public async Task A_new_check_runs_unprivileged_unless_it_names_a_user(string more, string user)
    {
        await Apply($"{Checked}\n{more}");
        await Apply($"{Checked}\n{more}");
        Assert.Equal(user, CheckAttributes.Of(_cib.Configuration)["app"].User);
    }

    private static Configuration Read(string text) => ClusterFileReader.ReadText(text) is var file
        && file.Configuration is { } read ? read : throw new InvalidDataException(string.Join('\n', file.Diagnostics));

    private string? Parameter(string id, string name) => _cib.Configuration.Resources.SelectMany(ResourceTree.Of)
        .Single(one => one.Id == id).Parameters.EffectiveValue(name);

    private async Task<CibChange.SetConfiguration> Apply(string text)
    {
        var present = _cib.Configuration;
        var asked = new CibChange.SetConfiguration(FileCompletion.Of(present, Read(Head + text)), Head + text, null, "");
        var (change, error) = await _secrets.Create(
            present, (CibChange.SetConfiguration)_secrets.WithStored(present, asked), CancellationToken.None);
        Assert.Empty(error);
        _cib = CibChanges.Apply(_cib, change).Cib;
        return (CibChange.SetConfiguration)change;
    }
}
