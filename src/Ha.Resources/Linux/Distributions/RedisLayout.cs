namespace Ha.Resources.Linux.Distributions;

/// <summary>Where a Redis or Valkey package puts its files.</summary>
/// <param name="Kind">"redis" or "valkey", which is also the name of the server's account.</param>
/// <param name="Package">The package of the server.</param>
/// <param name="Unit">Its service unit, without the suffix.</param>
/// <param name="Program">The path of the server binary.</param>
/// <param name="Config">The configuration file.</param>
/// <param name="Data">The data directory.</param>
internal sealed record RedisLayout(string Kind, string Package, string Unit, string Program, string Config, string Data)
{
    /// <summary>The file that an administrator must copy to <see cref="Config"/>; null if the package installs
    /// that.</summary>
    public string? ExampleConfig { get; init; }
}
