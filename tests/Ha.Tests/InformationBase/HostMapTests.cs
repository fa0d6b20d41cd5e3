using Ha.InformationBase.Model;

namespace Ha.Tests.InformationBase;

/// <summary>What several nodes are given in one text.</summary>
public sealed class HostMapTests
{
    [Theory]
    [InlineData("n1:7;n2:8", "n1>7 n2>8")]
    [InlineData(" n1=7 ;\tn2=8\n", "n1>7 n2>8")]
    [InlineData(@"n1:My\ VM\ 1;n2:My\ VM\ 2", "n1>My_VM_1 n2>My_VM_2")]
    [InlineData(@"n1:a\;b;n2:c", "n1>a;b n2>c")]
    [InlineData(@"n1:00:11:22", "n1>00:11:22")]
    [InlineData(@"n1:00\:11\:22", "n1>00:11:22")]
    [InlineData(@"n1:DOMAIN\vm", @"n1>DOMAIN\vm")]
    [InlineData(@"n1:DOMAIN\\vm", @"n1>DOMAIN\vm")]
    [InlineData(@"n1:end\", @"n1>end\")]
    [InlineData("n1:1,2", "n1>1,2")]
    [InlineData("n1;;:;n2:", "> n2>")]
    [InlineData("", "")]
    public void A_backslash_takes_the_meaning_from_what_separates(string text, string expected) =>
        Assert.Equal(
            expected, string.Join(' ', HostMap.Read(text).Select(pair => $"{pair.Key}>{pair.Value.Replace(' ', '_')}")));

    [Theory]
    [InlineData("7")]
    [InlineData("My VM 1")]
    [InlineData(@"a\b;c\")]
    [InlineData(@"a\ b")]
    [InlineData("00:11")]
    [InlineData("")]
    public void What_is_written_is_read_as_it_was(string value) =>
        Assert.Equal(
            [KeyValuePair.Create("n1", value), KeyValuePair.Create("n2", "x")],
            HostMap.Read($"{HostMap.Write("n1", value)};{HostMap.Write("n2", "x")}"));
}
