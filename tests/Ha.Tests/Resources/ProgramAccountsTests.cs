using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;

namespace Ha.Tests.Resources;

public sealed class ProgramAccountsTests : IDisposable
{
    private static readonly UserEntry s_local = new("postgres", 105, 108, "/var/lib/postgresql");
    private static readonly UserEntry s_remote = new("jo@example.org", 5001, 5000, "/home/jo");

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-accounts-").FullName;
    private readonly TaskCompletionSource _hang = new();
    private readonly FakeHost _host = new()
    {
        Files =
        {
            ["/etc/passwd"] = "+::::::\npostgres:x:105:108:PostgreSQL:/var/lib/postgresql:/bin/bash\n",
            ["/etc/group"] = "postgres:x:108:\nssl-cert:x:107:www-data,postgres\nother:x:9:postgres2\n",
        },
    };

    private Sssd _sssd = Sssd.Works;

    public enum Sssd
    {
        Works,
        Hangs,
        Stopped,
    }

    public void Dispose()
    {
        _hang.SetResult();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void A_local_account_needs_no_directory_and_outlasts_a_failed_read()
    {
        _sssd = Sssd.Hangs;
        var accounts = Accounts(TimeSpan.Zero);
        Assert.Equal((s_local, 107u), (accounts.User("postgres"), accounts.GroupId("ssl-cert")));
        _host.Files.Clear();
        Assert.Equal(s_local, accounts.User("postgres"));
    }

    [Fact]
    public void Setpriv_changes_the_user_while_the_directory_answers()
    {
        var accounts = Accounts(TimeSpan.FromMinutes(1));
        Assert.Equal(s_remote, accounts.User(s_remote.Name));
        Assert.Null(accounts.User("kim"));
        Assert.Equal(
            "/usr/bin/setpriv --reuid=jo@example.org --regid=7 --init-groups --",
            string.Join(' ', accounts.CommandPrefix(s_remote, 7)));
    }

    [Theory, InlineData(Sssd.Hangs), InlineData(Sssd.Stopped)]
    public void The_next_daemon_uses_the_last_answers_while_the_directory_fails(Sssd state)
    {
        var first = Accounts(TimeSpan.FromMinutes(1));
        _ = (first.User(s_remote.Name), first.GroupId("domain users"), first.CommandPrefix(s_remote, 5000));
        _sssd = state;
        var next = Accounts(state == Sssd.Hangs ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        Assert.Equal((s_remote, 5000u), (next.User(s_remote.Name), next.GroupId("domain users")));
        Assert.Equal(
            "/usr/sbin/chroot --userspec=+5001:+5000 --groups=+5000,+5100 --skip-chdir /",
            string.Join(' ', next.CommandPrefix(s_remote, 5000)));
        Assert.Null(next.User("kim"));
    }

    [Fact]
    public void A_local_user_gets_its_local_groups_if_the_directory_has_never_answered()
    {
        _sssd = Sssd.Hangs;
        Assert.Equal(
            "/usr/sbin/chroot --userspec=+105:+108 --groups=+108,+107 --skip-chdir /",
            string.Join(' ', Accounts(TimeSpan.Zero).CommandPrefix(s_local, 108)));
    }

    [Fact]
    public void The_groups_of_a_user_include_its_primary_group() =>
        Assert.Equal([4242u], NameService.GroupsOf(new UserEntry("ha-no-such-user", 4242, 4242, "/")));

    private ProgramAccounts Accounts(TimeSpan timeout) => new(_host.Read, new LastAnswers($"{_directory}/accounts"))
    {
        FindUser = name => Answers() && name == s_remote.Name ? s_remote : null,
        FindGroup = name => Answers() && name == "domain users" ? new(5000, []) : null,
        FindGroupsOf = _ => [5000, 5100],
        Chroot = "/usr/sbin/chroot",
        FirstTimeout = timeout,
        Timeout = timeout,
    };

    private bool Answers()
    {
        (_sssd == Sssd.Hangs ? _hang.Task : Task.CompletedTask).Wait();
        return _sssd == Sssd.Works;
    }
}
