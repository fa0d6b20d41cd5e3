namespace Ha.Testing;

/// <summary>Skips a test, or every test of a class, when the machine lacks something that it needs. The skip message
/// says what is missing. Use it beside [Fact] or [Theory].</summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
internal sealed class RequiresAttribute(params Need[] needs) : Attribute
{
    public IReadOnlyList<Need> Needs { get; } = needs;
}
