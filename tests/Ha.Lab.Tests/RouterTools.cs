namespace Ha.Lab.Tests;

/// <summary>Runs the interoperation matrix once for all the tests that each check one row of it.</summary>
public sealed class RouterTools
{
    /// <summary>The rows of the matrix that matter most. What each does is said in `lab interop`.</summary>
    internal static readonly string[] Rows =
        ["I01", "I02", "I03", "I04", "I05", "I06", "I08", "I09", "I11", "I12", "I15", "I17", "I22"];

    private readonly Lazy<(int Code, string Output)> _interop =
        new(() => Lab.Tool("interop", Engine.Embedded, ["--at-once", "4", .. Rows]));

    internal (int Code, string Output) Interop => _interop.Value;
}
