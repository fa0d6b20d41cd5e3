namespace Ha.Tests.Redis;

/// <summary>A test with real servers.</summary>
internal sealed class RedisFactAttribute : FactAttribute
{
    public RedisFactAttribute() => Skip = RedisFarm.WhyNot;
}
