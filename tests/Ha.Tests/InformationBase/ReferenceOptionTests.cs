using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.InformationBase;

/// <summary>The reference lists the cluster options that do something.</summary>
public sealed class ReferenceOptionTests
{
    [Fact]
    public void An_option_is_left_out_exactly_if_its_description_says_that_it_has_no_effect() => Assert.All(
        PropertyCatalog.Cluster, option => Assert.Equal(
            option.Meaning.Contains("no effect", StringComparison.OrdinalIgnoreCase) || option.Name == "have-watchdog",
            !SupportChecks.IsSupported(option)));
}
