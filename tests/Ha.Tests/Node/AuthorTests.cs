using Ha.Actors.Replication;
using Ha.Api;
using Ha.Daemon.Events;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

public sealed class AuthorTests : IDisposable
{
    private const string Unset = "4294967295";
    private const string Sudo = "root (login u1000)";

    private readonly DirectoryInfo _proc = Directory.CreateTempSubdirectory();

    public void Dispose() => _proc.Delete(recursive: true);

    [Theory]
    [InlineData(0, "1000", Unset, Sudo)]
    [InlineData(0, "3000", Unset, "root (login uid 3000)")]
    [InlineData(0, Unset, Unset, "root")]
    [InlineData(0, "0", Unset, "root")]
    [InlineData(0, "1000", "1000", "root")]
    [InlineData(1001, "1000", Unset, "u1001")]
    public void Only_root_is_named_with_its_login(int user, string login, string daemonLogin, string expected)
    {
        File.WriteAllText($"{_proc.CreateSubdirectory("7")}/loginuid", login);
        File.WriteAllText($"{_proc.CreateSubdirectory("self")}/loginuid", daemonLogin);
        var accounts = new HostAccounts(id => id < 2000 ? new($"u{id}", id, id, "/") : null, _ => null)
        {
            Timeout = TimeSpan.FromMinutes(1),
        };
        Assert.Equal(expected, new PeerCredentials(7, user, user).AuthorOf(accounts, _proc.FullName).Text);
        Assert.Null(new PeerCredentials(8, user, user).AuthorOf(accounts, _proc.FullName).Login);
    }

    [Fact]
    public void An_event_has_the_login_in_its_text_and_in_a_field_of_its_own()
    {
        var change = new CibChange.ConfirmOff("n2", "root", "", 5);
        Assert.Equal($"{Sudo} manually confirmed that n2 is powered off", EventLog.Describe(Sudo, change));
        Assert.Equal(new Author("root", "u1000"), EventOrigin.AuthorOf(new CommittedChange(1, 1, "r", Sudo, change, "")));

        var reply = EventConverter.Of(new PastEvent { Number = 1, At = DateTimeOffset.UnixEpoch, Who = Sudo });
        Assert.Equal(("root", "u1000"), (reply.Who, reply.Login));
        Assert.Equal(Sudo, EventConverter.Of(reply).Who);
    }
}
