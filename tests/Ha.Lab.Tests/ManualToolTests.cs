namespace Ha.Lab.Tests;

/// <summary>The manual's demos, benchmarks and long tools. They build the program anew that other tests use.</summary>
[Collection("alone")]
public sealed class ManualToolTests
{
    [Fact, Requires(Need.Lab, Need.Corosync), Trait("Tier", "release/benchmarks")]
    public void Each_tool_works_in_its_smallest_form() => ManualTests.Play("tools");
}
