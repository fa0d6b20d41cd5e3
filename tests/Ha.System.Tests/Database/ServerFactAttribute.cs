namespace Ha.Tests.Database;

/// <summary>A test with real servers.</summary>
internal sealed class ServerFactAttribute : FactAttribute
{
    public ServerFactAttribute() => Skip = ServerFarm.WhyNot;
}

/// <summary>A test with real servers of each version that is here.</summary>
internal sealed class ServerVersionsAttribute : TheoryAttribute
{
    public ServerVersionsAttribute() => Skip = ServerFarm.WhyNot;
}
