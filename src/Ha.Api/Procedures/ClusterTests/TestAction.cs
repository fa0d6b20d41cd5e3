using Ha.Api.Replies;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures.ClusterTests;

/// <summary>Something that a node does on its own host for a <see cref="ClusterTest"/>. A daemon does it once, however
/// often it is asked.</summary>
/// <param name="StepId">See <see cref="TestState.StepId"/>.</param>
/// <param name="Kind">The kind of the step, or one of the two below.</param>
/// <param name="Services">The primitives to kill, or the services to measure or to inspect.</param>
/// <param name="Login">The options with the login for databases.</param>
internal sealed record TestAction(string StepId, string Kind, IReadOnlyList<string> Services, TestOptions Login)
{
    public const string StartClients = "start-clients", StopClients = "stop-clients";
}

/// <summary>The result of a <see cref="TestAction"/>.</summary>
/// <param name="Error">What is wrong, as whole sentences; empty if nothing is.</param>
/// <param name="Skipped">Why the action does not apply; empty if it does.</param>
/// <param name="Outages">What the clients saw.</param>
/// <param name="Host">The inspected host.</param>
internal sealed record TestOutcome(
    string Error = "", string Skipped = "", IReadOnlyList<TestOutage>? Outages = null, TestedHost? Host = null);
