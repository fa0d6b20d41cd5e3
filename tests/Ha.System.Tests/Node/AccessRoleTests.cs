using System.Text;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using static Ha.Tests.Node.ApiPeer;

namespace Ha.Tests.Node;

/// <summary>Roles of members of haclient: what each may do, by whichever way it asks.</summary>
public sealed class AccessRoleTests : IAsyncLifetime
{
    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start(new SocketAuthorizer(new Ana(), ownUserId: -1));
        File.SetUnixFileMode(_node.Socket, (UnixFileMode)Convert.ToInt32("666", 8));
        var a = (Primitive)_node.View.Cib.Configuration.Resources.First(one => one.Id == "a");
        var with = a with { Parameters = [AttributeSet.Of("p", [new NameValue("passwd", "hunter2"), new NameValue("x", "seen")])] };
        _node.Become(_node.View.Cib with
        {
            Configuration = _node.View.Cib.Configuration with
            {
                Resources = _node.View.Cib.Configuration.Resources.Select(one => one.Id == "a" ? with : one).ToValueList(),
            },
        });
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    public static IEnumerable<object[]> Rows =>
        from row in new (string Role, string May)[]
        {
            ("", "look secrets move start drain confirm clean fence pause attribute agent file dry-run"),
            ("access-admins=ana", "look secrets move start drain confirm clean fence pause attribute agent file dry-run"),
            ("access-admins=bob,access-operators=@ops", "look move start drain confirm clean dry-run"),
            ("access-operators=bob ana", "look move start drain confirm clean dry-run"),
            ("access-viewers=ana", "look dry-run"),
            ("access-viewers=@haclient", "look dry-run"),
            ("access-viewers=bob", ""),
            ("access-admins=@wheel", ""),
        }
        select new object[] { row.Role, row.May };

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task A_member_may_do_what_its_role_says(string roles, string may)
    {
        foreach (var pair in roles.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=')))
        {
            _node.Become(CibChanges.Apply(_node.View.Cib, new CibChange.SetProperty(pair[0], pair[1], "")).Cib);
        }

        var state = await Get("/v1/cib");
        var cib = state.StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal) ? CibOf(state) : "";
        var done = new List<string>();
        void Note(string what, bool isAllowed)
        {
            if (isAllowed)
            {
                done.Add(what);
            }
        }

        Note("look", cib.Contains("seen", StringComparison.Ordinal));
        Note("secrets", cib.Contains("hunter2", StringComparison.Ordinal));
        Note("move", await Change(new CibChange.RequestMove("a", "n1", "", 1)));
        Note("start", await Change(new CibChange.SetMeta("a", "target-role", "Started", "")));
        Note("drain", await Change(new CibChange.SetAttribute("n1", "standby", "on", IsPermanent: true, "")));
        Note("confirm", await Change(new CibChange.ConfirmOff("n1", "", "", 1)));
        Note("clean", await Change(new CibChange.Cleanup("a", null, "")));
        Note("fence", await Change(new CibChange.RequestFencing(new FencingRecord { Id = "x", Target = "n2", Action = "off" })));
        Note("pause", await Change(new CibChange.SetProperty("maintenance-mode", "true", "")));
        Note("attribute", await Change(new CibChange.SetAttribute("n1", "rack", "7", IsPermanent: true, "")));
        Note("agent", !(await Post("/v1/tool", "crm_attribute\0\0-N\0n1\0-n\0x\0-v\01\0-l\0reboot")).Contains("requires an admin", StringComparison.Ordinal)
            && cib.Length > 0);
        Note("file", (await Post("/v1/configuration", TestNode.Configuration)).StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal));
        Note("dry-run", (await Post("/v1/configuration?dryRun=true", TestNode.Configuration)).StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal));
        Assert.Equal(may, string.Join(' ', done));
    }

    [Theory, InlineData("access-viewers", 403), InlineData("access-operators", 200)]
    public async Task The_journal_needs_an_operator(string role, int status)
    {
        _node.Become(CibChanges.Apply(_node.View.Cib, new CibChange.SetProperty(role, "ana", "")).Cib);
        Assert.StartsWith($"HTTP/1.1 {status} ", await Get("/v1/logs/a"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_viewer_finds_no_secret_by_a_helper_command()
    {
        _node.Become(CibChanges.Apply(_node.View.Cib, new CibChange.SetProperty("access-viewers", "ana", "")).Cib);
        var answer = await Post("/v1/tool", "cibadmin\0\0-Q");
        Assert.Contains("value=\"seen\"", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", await Post("/v1/configuration?dryRun=true", TestNode.Configuration), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("access-viewers", false)]
    [InlineData("access-admins", true)]
    public async Task A_viewer_finds_no_secret_in_an_earlier_configuration(string role, bool isShown)
    {
        var cib = CibChanges.Apply(_node.View.Cib, new CibChange.SetProperty(role, "ana", "")).Cib;
        _node.Become(cib with { Revision = 2, SourceText = "a { passwd = hunter2 }" });
        _node.Revisions.Add(_node.View, [], DateTimeOffset.UnixEpoch);
        var shown = CibOf(await Get("/v1/revisions/2"));
        Assert.Contains("seen", shown, StringComparison.Ordinal);
        Assert.Equal(isShown, shown.Contains("hunter2", StringComparison.Ordinal));
        Assert.Equal(isShown, CibOf(await Get("/v1/cib")).Contains("hunter2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_viewers_dry_run_does_not_confirm_a_guessed_password()
    {
        static string With(string password) => $"{TestNode.Configuration}\nresources.a.params.passwd = {password}";
        await Post("/v1/configuration", With("hunter2"));
        _node.Become(CibChanges.Apply(_node.View.Cib, new CibChange.SetProperty("access-viewers", "ana", "")).Cib);
        async Task<string> Guess(string password) =>
            (await Post("/v1/configuration?dryRun=true", With(password))).Split("\r\n\r\n")[1];
        var right = await Guess("hunter2");
        Assert.Contains("params.passwd", right, StringComparison.Ordinal);
        Assert.Equal(right, await Guess("hunter3"));
    }

    // A node of an older version reads names and values of options, whatever they are called.
    [Fact]
    public void Roles_have_the_form_of_any_option()
    {
        static string Bytes(string name, string value) => Encoding.UTF8.GetString(
            CibCodec.Encode(new CibChange.SetProperty(name, value, ""))).Replace(name, "NAME", StringComparison.Ordinal)
                .Replace(value, "VALUE", StringComparison.Ordinal);
        Assert.Equal(Bytes("batch-limit", "5"), Bytes("access-admins", "ana, @ops"));
    }

    private static string CibOf(string answer)
    {
        var at = answer.IndexOf("\"cib\": \"", StringComparison.Ordinal);
        var text = at < 0 ? answer[(answer.IndexOf("\"cib\":\"", StringComparison.Ordinal) + 7)..] : answer[(at + 8)..];
        var base64 = System.Text.RegularExpressions.Regex.Unescape(text[..text.IndexOf('"', StringComparison.Ordinal)]);
        return Encoding.UTF8.GetString(Convert.FromBase64String(base64));
    }

    private async Task<bool> Change(CibChange change) =>
        (await Post("/v1/change", Encoding.Latin1.GetString(CibCodec.Encode(change)))).StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal);

    private Task<string> Get(string path) => Ask($"GET {path} HTTP/1.0\r\nHost: ha\r\n\r\n");

    private Task<string> Post(string path, string body) =>
        Ask($"POST {path} HTTP/1.0\r\nHost: ha\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    private async Task<string> Ask(string request)
    {
        using var socket = ConnectAsStranger(_node.Socket, out _);
        await Send(socket, request);
        return await ReadAll(socket);
    }

    private sealed class Ana : IAccounts
    {
        public bool IsInGroup(int userId, int[] groupIds, string group) => group is "haclient" or "ops";

        public string? NameOf(int userId) => "ana";
    }
}
