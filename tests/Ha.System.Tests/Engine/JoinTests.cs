using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

public sealed class JoinTests : IDisposable
{
    private readonly LinkedNodes _nodes = new(2);
    private readonly byte[] _invited = ClusterKey.Generate();

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public async Task A_token_is_good_once_and_brings_nodes_and_key()
    {
        Start();
        JoinData? gift = null;
        string Keep(JoinData given)
        {
            gift = given;
            return "";
        }

        var token = JoinToken.Read($" {TokenOf(_nodes.Secret)}\n")!;
        Assert.Equal("n2", token.Node);
        Assert.Equal("", await JoinProtocol.Join(token, Keep, () => "", default));
        Assert.Equal(_nodes.Files[1].List, gift!.Nodes);
        Assert.Equal(ClusterKey.Write(_nodes.Secret), gift.Key);

        _nodes.Wait(() => _nodes.Files[1].Invited.Count == 0, "the invitation is over");
        gift = null;
        Assert.Contains("rejected the join token", await JoinProtocol.Join(token, Keep, () => "", default), StringComparison.Ordinal);
        Assert.Null(gift);
    }

    [Fact]
    public async Task A_join_waits_for_a_daemon_that_has_not_opened_its_port_yet()
    {
        var joining = JoinProtocol.Join(TokenOf(_nodes.Secret), _ => "", () => "", default);
        Start();
        Assert.Equal("", await joining);
    }

    [Fact]
    public async Task A_token_is_used_up_even_if_the_host_does_not_confirm()
    {
        Start();
        var token = TokenOf(_nodes.Secret);
        Assert.Equal("the disk is full", await JoinProtocol.Join(token, _ => "the disk is full", () => "", default));
        var error = await JoinProtocol.Join(token, _ => "", () => "", default);
        Assert.Contains("rejected the join token", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nobody_takes_a_key_from_somebody_else_than_the_token_means()
    {
        Start();
        var answer = await JoinProtocol.Join(TokenOf(ClusterKey.Generate()), _ => "", () => "", default);
        Assert.Contains("another cluster", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("hello")]
    [InlineData("AQAAAAJuMg")]
    [InlineData("/etc/passwd")]
    public void What_is_no_token_is_refused(string text) => Assert.Null(JoinToken.Read(text));

    private JoinToken TokenOf(byte[] cluster) => new(
        "n2", _invited, JoinToken.FingerprintOf(ClusterKey.PublicKeyOf(cluster)!), [_nodes.DoorOf(1)]);

    private void Start()
    {
        _nodes.Start(1, invited: Convert.ToBase64String(ClusterKey.PublicKeyOf(_invited)!));
        _nodes.Wait(() => _nodes.AreTogether(1), "it listens");
    }
}
