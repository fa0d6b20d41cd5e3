using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

public sealed class ClusterKeyTests
{
    [Fact]
    public void A_key_file_is_read_as_people_save_it()
    {
        var text = ClusterKey.Write(ClusterKey.Generate());
        foreach (var saved in (string[])[text, text.TrimEnd(), "\uFEFF" + text, text.Replace("\n", "\r\n") + "\r\n \r\n"])
        {
            using var key = ClusterKey.Read(saved, out var error);
            Assert.True(key is not null, error);
        }
    }

    [Theory]
    [InlineData("", "no key")]
    [InlineData("hello", "base64")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", "invalid key")]
    [InlineData("//////////////////////////////////////////8=", "invalid key")]
    public void What_is_no_key_is_refused_with_a_reason(string text, string reason)
    {
        Assert.Null(ClusterKey.Read(text, out var error));
        Assert.Contains(reason, error);
    }

    [Theory]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000001", true)]
    [InlineData("FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632550", true)]
    [InlineData("FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551", false)]
    public void A_private_key_is_below_the_order_of_the_curve(string secret, bool isValid) =>
        Assert.Equal(isValid, ClusterKey.PublicKeyOf(Convert.FromHexString(secret)) is not null);

    [Theory, InlineData(0), InlineData(1), InlineData(255)]
    public void A_public_key_that_is_not_on_the_curve_has_signed_nothing(byte filler)
    {
        var bytes = Enumerable.Repeat(filler, 64).ToArray();
        Assert.False(NodeKey.HasSigned(System.Buffers.Text.Base64Url.EncodeToString(bytes), "data"u8, bytes));
    }

    [Fact]
    public void While_a_key_is_changed_both_are_taken()
    {
        var (old, next) = (ClusterKey.Generate(), ClusterKey.Generate());
        using var before = ClusterKey.Of(old)!;
        using var between = ClusterKey.Of(old, next)!;
        using var after = ClusterKey.Of(next, old)!;
        using var later = ClusterKey.Of(next)!;
        bool Trust(ClusterKey one, ClusterKey other) =>
            one.IsOurs(other.PublicKey) && other.IsOurs(one.PublicKey);
        Assert.True(Trust(before, between) && Trust(between, after) && Trust(after, later));
        Assert.False(Trust(before, later));
    }
}
