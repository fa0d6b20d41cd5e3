namespace Ha.Lab.Tests;

/// <summary>The manual's demos, benchmarks and long tools. They build the program anew that other tests use.</summary>
[Collection("alone")]
public sealed class ManualToolTests
{
    [ToolsFact]
    public void Each_tool_works_in_its_smallest_form() => ManualTests.Play("tools");

    private sealed class ToolsFactAttribute : FactAttribute
    {
        public ToolsFactAttribute() => Skip = Lab.WhyNot is { Length: > 0 } why ? why
            : Environment.GetEnvironmentVariable("HA_TEST_TOOLS") is not "1" ? "it takes twenty minutes: HA_TEST_TOOLS=1" : null;
    }
}
