using Ha.Cli.Commands.Access;

namespace Ha.Tests.Node;

public sealed class SecretInputTests
{
    [Theory]
    [InlineData("70C3A40D0A", "pä", "")]
    [InlineData("EFBBBF70C3A4", "pä", "")]
    [InlineData("FFFE7000E4000D000A00", "pä", "")]
    [InlineData("FEFF007000E4", "pä", "")]
    [InlineData("70E4", null, "The secret is not valid UTF-8 text")]
    [InlineData("70007100", null, "The secret is not valid UTF-8 text")]
    [InlineData("FFFE700071", null, "The secret is not valid UTF-8 text")]
    [InlineData("EFBBBF0A", null, "Standard input contains no secret")]
    public void A_secret_is_decoded_exactly_or_refused(string hex, string? secret, string error)
    {
        var read = SecretInput.Read(new MemoryStream(Convert.FromHexString(hex)));
        Assert.Equal((secret, error), (read.Secret, read.Error.Split('.')[0]));
    }

    [Fact]
    public void Endless_input_is_refused()
    {
        using var input = File.OpenRead("/dev/zero");
        Assert.StartsWith("The input is too long.", SecretInput.Read(input).Error, StringComparison.Ordinal);
    }
}
