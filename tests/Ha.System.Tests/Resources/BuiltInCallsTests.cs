using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Tests.Hocon;

namespace Ha.Tests.Resources;

/// <summary>Agents that work in this process, where nothing can be killed.</summary>
public sealed class BuiltInCallsTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_operation_that_hangs_is_over_in_its_time_and_nothing_begins_beside_it()
    {
        var pipe = RegularFileTests.PipeAt(_folder.File("data"));
        var agent = new ReadingAgent(pipe);
        using var agents = new BuiltInCalls(new Dictionary<string, IResourceAgents> { ["db"] = agent })
        {
            Grace = TimeSpan.FromMilliseconds(100),
        };
        Assert.Equal(
            "Timeout monitor timed out after 0.1 s: the resource agent is hung; check for an unresponsive disk or mount", await Run("a", "monitor"));
        Assert.Equal(
            "Timeout stop timed out after 0.1 s: it could not begin, because an earlier operation of this resource is still hung; check for an unresponsive disk or mount",
            await Run("a", "stop"));
        Assert.Equal("Done", await Run("b", "stop", TimeSpan.FromMinutes(1)));
        Assert.Equal(["monitor a", "stop b"], agent.Begun);

        RegularFileTests.EndPipe(pipe);
        Assert.Equal("Done", await Run("a", "stop", TimeSpan.FromMinutes(1)));
        Assert.Equal(["monitor a", "stop b", "stop a"], agent.Begun);

        async Task<string> Run(string resource, string action, TimeSpan? timeout = null)
        {
            var result = await agents.Run(
                new AgentRequest
                {
                    Agent = new AgentName("ha", null, "db"),
                    ResourceId = resource,
                    Action = action,
                    Timeout = timeout ?? TimeSpan.FromMilliseconds(100),
                    Node = "n1",
                },
                CancellationToken.None);
            return $"{result.Status} {result.ExitReason}".TrimEnd();
        }
    }

    /// <summary>Its monitor reads a file.</summary>
    private sealed class ReadingAgent(string file) : IResourceAgents
    {
        private readonly List<string> _begun = [];

        public IReadOnlyList<string> Begun
        {
            get
            {
                lock (_begun)
                {
                    return [.. _begun];
                }
            }
        }

        public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
        {
            lock (_begun)
            {
                _begun.Add($"{request.Action} {request.ResourceId}");
            }

            return Task.FromResult(new AgentResult(
                OperationStatus.Done, request.Action == "monitor" ? File.ReadAllBytes(file).Length : 0, "", TimeSpan.Zero));
        }
    }
}
