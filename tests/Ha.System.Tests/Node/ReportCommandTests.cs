using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

public sealed class ReportCommandTests
{
    [Fact]
    public async Task It_has_what_the_node_says_and_no_secret()
    {
        await using var node = await TestNode.Start();
        var text = TestNode.Configuration.Replace(
            "\"ocf:lab:a\",", "\"ocf:lab:a\", params { db_passwd = hunter2 },", StringComparison.Ordinal);
        var file = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]);
        node.Become(CibChanges.Apply(node.View.Cib, new CibChange.SetConfiguration(file.Configuration!, text, null, "")).Cib);

        var path = Path.Combine(node.Folder, "report.tar.gz");
        var (code, output, error) = await CommandLine.Run(node, "report", path);
        Assert.Equal((0, ""), (code, error));
        Assert.Contains(path, output, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));

        var parts = Read(path);
        Assert.Contains("ocf:lab:b", parts["ha-report/cluster.conf"], StringComparison.Ordinal);
        Assert.Contains("[line removed because it contains a secret]", parts["ha-report/cluster.conf"], StringComparison.Ordinal);
        Assert.Contains("\"ha/status/1\"", parts["ha-report/status.json"], StringComparison.Ordinal);
        Assert.DoesNotContain(parts.Values, part => part.Contains("hunter2", StringComparison.Ordinal));
    }

    private static Dictionary<string, string> Read(string path)
    {
        var parts = new Dictionary<string, string>(StringComparer.Ordinal);
        using var archive = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        while (archive.GetNextEntry() is { } entry)
        {
            using var text = new StreamReader(entry.DataStream!);
            parts.Add(entry.Name, text.ReadToEnd());
        }

        return parts;
    }
}
