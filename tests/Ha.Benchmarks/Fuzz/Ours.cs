using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Benchmarks.Fuzz;

/// <summary>Our plan of one cluster.</summary>
/// <param name="Answer">In the form that can be compared.</param>
/// <param name="Cib">What was read; null when it could not be.</param>
/// <param name="Result">The whole; null when nothing was read.</param>
/// <param name="Diagnostics">What the reader had to say.</param>
internal sealed record OurPlan(Answer Answer, Cib? Cib, SimulationResult? Result, DiagnosticList Diagnostics);

/// <summary>Our own answer.</summary>
internal static class Ours
{
    /// <summary>The same time that the oracle is told; seconds since 1970.</summary>
    public const long Now = 1_704_067_200;

    /// <summary>All that is compared, or checked.</summary>
    public static SimulationRequest Request { get; } =
        new() { Now = Now, WithGraph = true, WithScores = true, AppliesAllEffects = true };

    public static Cib? Read(XDocument document) =>
        CibXmlReader.Read(document.ToString(), "cib.xml", new DiagnosticList());

    /// <summary>Our plan.</summary>
    public static OurPlan Plan(XDocument document)
    {
        var diagnostics = new DiagnosticList();
        if (CibXmlReader.Read(document.ToString(), "cib.xml", diagnostics) is not { } cib)
        {
            return new OurPlan(
                Answer.Failed("not read: " + string.Join("; ", diagnostics.Items)), null, null, diagnostics);
        }

        var result = PolicySimulation.Run(cib, Request);
        return new OurPlan(Answer.Of(result.Graph, result.Summary), cib, result, diagnostics);
    }
}
