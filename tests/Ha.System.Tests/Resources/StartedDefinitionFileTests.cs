using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Tests.Resources;

/// <summary>The definitions of started resources, as the next daemon process reads them.</summary>
public sealed class StartedDefinitionFileTests : IDisposable
{
    private static readonly StartedDefinition s_definition = new(
        new AgentName("ocf", "lab", "web"), ValueMap<string>.Of([new("text", "a b\n%20 ü"), new("empty", "")]), "digest")
    {
        Meta = ValueMap<string>.Of([new("clone_max", "3")]), Timeout = TimeSpan.FromSeconds(90), IsConfirmed = true,
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-started-").FullName;
    private readonly StartRecord _record = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_definition_is_inherited_while_its_resource_may_run()
    {
        var first = Open();
        Array.ForEach(["web:1", "stopped", "before-boot"], id => first.Set(id, s_definition));
        first.Set("stopped", null);
        first.Flush();
        Array.ForEach(["web:1", "stopped"], id => _record.BeforeOperation(new AgentRequest
        {
            Agent = s_definition.Agent, ResourceId = id, Action = OperationName.Start, Timeout = default, Node = "n1",
        }));

        Assert.Equal([KeyValuePair.Create("web:1", s_definition)], Open().All());
        Assert.Empty(_warnings);
        Assert.All(Directory.GetFiles(_directory), path =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path)));
    }

    [Fact]
    public void The_definition_of_an_arriving_resource_is_inherited_although_no_agent_has_run()
    {
        var (first, arriving) = (Open(), s_definition with { IsArriving = true });
        first.Set("vm", arriving);
        first.Flush();
        Assert.Equal(arriving, Open().Find("vm"));
    }

    [Fact]
    public void A_damaged_file_is_ignored_with_a_warning()
    {
        File.WriteAllText(Path.Combine(_directory, "web.definition"), "field resource web\nfield ag");
        Assert.Empty(Open().All());
        Assert.Contains("web.definition", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    private StartedDefinitionFiles Open() => new(_directory, _record, _warnings.Add);
}
