using System.Xml.Linq;
using Ha.Actors.Messaging;
using Ha.Api.CrmTools;
using Ha.Cli.Commands.Takeover;
using Ha.Daemon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml.Import;
using Ha.Resources.Secrets;

namespace Ha.Tests.Takeover;

/// <summary>The CIB of a cluster after a takeover, and Pacemaker's tools on it.</summary>
internal sealed class TakenOverCluster
{
    /// <param name="xml">Pacemaker's CIB.</param>
    /// <param name="hasLayout">False for a takeover by a release that stored no layout.</param>
    public TakenOverCluster(string xml, bool hasLayout = true)
    {
        var former = PacemakerTools.Parse(xml);
        var import = TakeoverImport.Of(former, HostFencingTests.Plain);
        var configuration = import.WithState(Read(import.Text));
        Apply([.. import.State.OfType<CibChange.SetProperty>(), AdminEpoch.After(former, "")]);
        Apply(hasLayout ? [CibView.StoreLayout(configuration, XElement.Parse(xml))!] : []);
        Apply([new CibChange.SetConfiguration(configuration, import.Text, 0, "")]);
    }

    public Cib Cib { get; private set; } = Cib.Empty;

    /// <summary>What <c>ha config show</c> prints.</summary>
    public string File => ClusterFileWriter.Write(Cib.Configuration);

    public XElement Query() => XElement.Parse(Assert.IsType<ToolOutcome.Print>(Run("cibadmin -Q")).Text);

    public XElement Returned() => XElement.Parse(ReturnCib.Of(
        Cib, new CorosyncConfiguration([], false, true, []), new SecretStore("/nonexistent", null), HostFencingTests.Plain));

    /// <summary>Sends the difference to another CIB, as configuration management does.</summary>
    public ToolOutcome Push(XElement wanted)
    {
        var (live, built) = (Query(), Query());
        built.Element("configuration")!.ReplaceWith(wanted.Element("configuration"));
        return CibPatch.Between(live, built) is { } patch
            ? Run("cibadmin --patch -X", patch.ToString()) : new ToolOutcome.Print("");
    }

    /// <summary>Does what <c>ha apply</c> does with the current file and some more lines.</summary>
    public void ApplyFile(string more)
    {
        var next = EditedConfiguration.WithCibadminConstraints(Cib.Configuration, Read($"{File}\n{more}"));
        Apply([new CibChange.SetConfiguration(next, "", null, "")]);
    }

    public ToolOutcome Run(string line, params string[] more)
    {
        var words = line.Split(' ');
        var (known, decide) = AgentTools.Find(words[0]);
        Assert.True(ToolOptions.TryParse([.. words[1..], .. more], known, out var options, out var error), error);
        var outcome = decide(
            options, new ToolContext(Cib, "n1", true, null) { Agents = () => BuiltInAgents.Catalog, IsFromPackage = true });
        Apply((outcome as ToolOutcome.Change)?.All ?? []);
        return outcome;
    }

    public void Apply(IEnumerable<CibChange> changes)
    {
        foreach (var result in changes.Select(change => CibChanges.Apply(Cib, change)))
        {
            Assert.Equal("", result.Refusal);
            Cib = result.Cib;
        }
    }

    private static Configuration Read(string text)
    {
        var file = ClusterFileReader.ReadText(text);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        return file.Configuration;
    }
}
