namespace Ha.Tests.Mariadb;

/// <summary>A test with real MariaDB servers.</summary>
internal sealed class MariadbFactAttribute : FactAttribute
{
    public MariadbFactAttribute() => Skip = MariadbFarm.WhyNot;
}
