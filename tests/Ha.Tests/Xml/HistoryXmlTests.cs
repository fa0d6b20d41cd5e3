using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Tests.Xml;

/// <summary>An operation history is read, or refused with an error.</summary>
public class HistoryXmlTests
{
    private const string Usual = """
        <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm-debug-origin="x"
         crm_feature_set="3.16.1" transition-key="3:-1:0:owner" transition-magic="0:0;3:-1:0:owner" exit-reason=""
         on_node="n1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1704067200" exec-time="12"
         queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        """;

    [Fact]
    public void Usual_entries_are_read()
    {
        var history = Assert.Single(Read(InStatus(OnOneLine(Usual)))!.Status.Nodes[0].History);
        var entry = Assert.Single(history.Entries);
        Assert.Equal(
            "a_last_0 a_start_0 start 3:-1:0:owner 0:0;3:-1:0:owner n1 7 0 Done 1704067200 12",
            $"{entry.Id} {entry.OperationKey} {entry.Operation} {entry.TransitionKey} {entry.TransitionMagic} "
                + $"{entry.OnNode} {entry.CallId} {entry.ExitCode} {entry.Status} {entry.LastChange} {entry.ExecTimeMs}");
        Assert.Equal(0, entry.ExpectedExitCode);
        Assert.Equal((6, 1, "a_last_0"), (entry.Origin.Line, entry.Origin.Column, entry.Origin.ElementId));
        Assert.Equal((5, 2, "a"), (history.Origin.Line, history.Origin.Column, history.Origin.ElementId));
    }

    [Theory]
    [InlineData("call-id=\"7\"", "call-id=\"+7\"")] // a sign
    [InlineData("call-id=\"7\"", "call-id=\"seven\"")] // no number
    [InlineData("call-id=\"7\"", "call-id=\"\"")]
    [InlineData("call-id=\"7\"", "call-id=\"99999999999999999999\"")] // too many digits
    [InlineData("call-id=\"7\"", "call-id = '7'")] // written in another way
    [InlineData("rc-code=\"0\"", "")]
    [InlineData("op-status=\"0\"", "op-status=\"77\"")] // out of range
    [InlineData("operation=\"start\"", "")]
    [InlineData("operation=\"start\"", "operation=\"\"")]
    [InlineData("id=\"a_last_0\"", "")]
    [InlineData("on_node=\"n1\"", "on_node=\"n&amp;1\"")] // an entity
    [InlineData("on_node=\"n1\"", "on_node=\"n\u00e4chste\"")] // not plain
    [InlineData("on_node=\"n1\"", "on_node=\"n1\" colour=\"red\"")] // not known
    [InlineData("on_node=\"n1\"", "on_node=\"n1\" on_node=\"n2\"")] // twice: no XML
    [InlineData("key=\"3:-1:0:owner\"", "key=\"03:-1:0:owner\"")] // not as we would write it
    [InlineData("key=\"3:-1:0:owner\"", "key=\"3:-1:0:own:er\"")]
    [InlineData("key=\"3:-1:0:owner\"", "key=\"nothing\"")]
    [InlineData("magic=\"0:0;3:-1:0:owner\"", "magic=\"0:0;4:-1:0:owner\"")] // not of that key
    [InlineData("magic=\"0:0;3:-1:0:owner\"", "magic=\"-0:0;3:-1:0:owner\"")]
    [InlineData("id=\"a_last_0\"", "id=\"a_last_0\" migrate_source=\"n2\" migrate_from=\"n3\" migrate_target=\"n1\"")]
    [InlineData("/>", "></lrm_rsc_op>")]
    [InlineData("/>", "/><!-- said once --><lrm_other/>")]
    [InlineData("/>", " />")]
    public void An_unusual_entry_is_read_or_refused(string part, string other)
    {
        var text = InStatus(OnOneLine(Usual).Replace(part, other, StringComparison.Ordinal));
        Assert.NotEqual(InStatus(OnOneLine(Usual)), text);
        Read(text);
    }

    [Theory]
    [InlineData("class=\"ocf\"", "class=\"ocf\" shutdown-lock=\"5\"")]
    [InlineData("class=\"ocf\"", "class=\"ocf\" class=\"lsb\"")]
    [InlineData("class=\"ocf\"", "")]
    [InlineData("id=\"a\"", "id=\"\"")]
    [InlineData("id=\"a\"", "")]
    [InlineData("id=\"a\"", "id=\"a\" colour=\"red\"")]
    [InlineData("status>", "configuration>")] // where no history belongs
    [InlineData("<lrm id=\"1\">", "<lrm id=\"1\"><lrm_resource id=\"a\" type=\"b\"></lrm_resource>")]
    public void An_unusual_resource_is_read_or_refused(string part, string other) =>
        Read(InStatus(OnOneLine(Usual)).Replace(part, other, StringComparison.Ordinal));

    [Fact]
    public void Texts_that_end_anywhere_are_refused()
    {
        var text = InStatus(OnOneLine(Usual));
        for (var length = text.IndexOf("<lrm_resource ", StringComparison.Ordinal); length < text.Length - 1; length++)
        {
            Assert.Null(Read(text[..length]));
        }
    }

    private static string OnOneLine(string text) => text.Replace("\r", "", StringComparison.Ordinal).Replace("\n", "",
        StringComparison.Ordinal);

    private static string InStatus(string entry) =>
        "<cib validate-with=\"pacemaker-3.8\"><status>\n<node_state id=\"1\" uname=\"n1\">\n<lrm id=\"1\">\n"
            + "<lrm_resources>\n <lrm_resource id=\"a\" type=\"Dummy\" class=\"ocf\" provider=\"pacemaker\">\n"
            + entry + "\n</lrm_resource>\n</lrm_resources></lrm></node_state></status></cib>\n";

    private static Cib? Read(string text)
    {
        var diagnostics = new DiagnosticList();
        var cib = CibXmlReader.Read(text, "cib.xml", diagnostics);
        Assert.True(cib is not null || diagnostics.HasErrors);
        return cib;
    }
}
