using Ha.Api;
using Ha.Resources.Linux;

namespace Ha.Tests.Node;

public sealed class HostAccountsTests
{
    [Fact]
    public void The_name_service_finds_users_and_groups()
    {
        Assert.Equal(new UserEntry("root", 0, 0, "/root"), NameService.User("root"));
        Assert.Equal("root", NameService.User(0)?.Name);
        Assert.Equal(0u, NameService.Group("root")?.GroupId);
        Assert.Null(NameService.User("ha-no-such-user"));
        Assert.Null(NameService.Group("ha-no-such-group"));
    }

    [Theory]
    [InlineData(5001, 100, true)]
    [InlineData(5002, 189, true)]
    [InlineData(5002, 100, false)]
    public void A_member_is_listed_in_the_group_or_has_its_id(int user, int group, bool expected)
    {
        var accounts = new HostAccounts(id => new($"u{id}", id, 100, "/"), _ => new(189, ["u5001"]))
        {
            Timeout = TimeSpan.FromMinutes(1),
        };
        Assert.Equal(expected, new PeerCredentials(1, user, group).MayUseApi(0, accounts));
    }

    [Fact]
    public void A_directory_server_that_hangs_admits_only_root()
    {
        var answer = new TaskCompletionSource<GroupEntry?>();
        var accounts = new HostAccounts(_ => null, _ => WaitFor(answer.Task)) { Timeout = TimeSpan.Zero };
        Assert.False(new PeerCredentials(1, 5001, 189).MayUseApi(0, accounts));
        Assert.True(new PeerCredentials(1, 0, 0).MayUseApi(0, accounts));
        Assert.Equal("root", accounts.NameOf(0));
        answer.SetResult(null);
    }

    private static T WaitFor<T>(Task<T> task) => task.Result;
}
