using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.InformationBase;

public sealed class BooleanTextTests
{
    [Theory]
    [InlineData("true TRUE Yes on y Y 1", true)]
    [InlineData("false False NO off n N 0", false)]
    [InlineData("2 t enabled", null)]
    public void Accepts_the_words_that_Pacemaker_accepts(string words, bool? expected) =>
        Assert.All(words.Split(' '), word => Assert.Equal(expected, BooleanText.Parse(word)));

    [Theory]
    [InlineData("0", false)]
    [InlineData("False", false)]
    [InlineData("n", false)]
    [InlineData("YES", true)]
    [InlineData("perhaps", true)]
    public void Status_and_the_scheduler_agree_on_whether_fencing_is_enabled(string value, bool expected)
    {
        foreach (var name in (string[])["fencing-enabled", "stonith-enabled"])
        {
            var cib = CibChanges.Apply(Cib.Empty, new CibChange.SetProperty(name, value, "")).Cib;
            Assert.Equal(expected, cib.Configuration.IsFencingEnabled);
            Assert.Equal(expected, PolicyReport.Of(cib, 0).IsFencingEnabled);
        }
    }
}
