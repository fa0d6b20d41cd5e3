using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Ha.Api;
using Ha.Cli.Commands.Backups;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>What a backup keeps, and what comes back.</summary>
public sealed class BackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-backup-").FullName;

    [Fact]
    public void The_configuration_and_the_host_s_files_come_back_to_the_letter()
    {
        var text = TestNode.Configuration;
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]).Configuration!;
        var cib = CibChanges.Apply(Cib.Empty, new CibChange.SetConfiguration(read, text, null, "")).Cib;
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "etc/conf.d")).FullName, "a.conf"), "ä");
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "secrets")).FullName, "door"), "s3cret\n");

        File.WriteAllText(Path.Combine(_folder, "page-tokens.json"), "[]");
        File.WriteAllText(Path.Combine(_folder, "log.db"), "the cluster's");

        var bytes = BackupFile.Of(cib, Path.Combine(_folder, "etc"), _folder, DateTimeOffset.UnixEpoch);
        var (change, files, _) = BackupFile.Read(bytes).Backup!;
        Assert.Equal((read, text), (change.Configuration, change.SourceText));
        Assert.Equal(
            [
                (BackupLocation.Host, "conf.d/a.conf", "ä"), (BackupLocation.Secrets, "door", "s3cret\n"),
                (BackupLocation.State, "page-tokens.json", "[]"),
            ],
            files.Select(file => (file.Place, file.Name, Encoding.UTF8.GetString(file.Bytes))));
    }

    [Fact]
    public void Nothing_in_an_archive_leads_out_of_its_folder()
    {
        var bytes = new MemoryStream(BackupFile.Of(Cib.Empty, "/nowhere", "/nowhere", DateTimeOffset.UnixEpoch));
        using var reader = new TarReader(bytes);
        using var changed = new MemoryStream();
        using (var writer = new TarWriter(changed, leaveOpen: true))
        {
            while (reader.GetNextEntry(copyData: true) is { } entry)
            {
                writer.WriteEntry(entry);
            }

            foreach (var name in (string[])["host/../../passwd", "host//etc/passwd", "secrets/..", "host", "state/log.db", "host/link"])
            {
                writer.WriteEntry(name == "host/link"
                    ? new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = "/etc/passwd" }
                    : new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream([1]) });
            }
        }

        Assert.Empty(BackupFile.Read(changed.ToArray()).Backup!.Files);
    }

    [Theory]
    [InlineData("")]
    [InlineData("cluster { name = t }")]
    public void Another_file_is_refused_in_words(string text) =>
        Assert.StartsWith(
            "is not an archive", BackupFile.Read(Encoding.UTF8.GetBytes(text)).Error, StringComparison.Ordinal);

    [Fact]
    public async Task A_backup_goes_into_a_directory_and_is_read_after_gzip()
    {
        var path = PrivateFile.PathOf(_folder, "ha-t.tar");
        Assert.Equal((Path.Combine(_folder, "ha-t.tar"), "b.tar"), (path, PrivateFile.PathOf("b.tar", "ha-t.tar")));
        using (var packed = new GZipStream(File.Create(path), CompressionLevel.Fastest))
        {
            packed.Write(BackupFile.Of(Cib.Empty, "/nowhere", "/nowhere", DateTimeOffset.UnixEpoch));
        }

        Task<(int, string, string)> Restore(string file) =>
            CommandLine.Run(null, "restore", file, "--socket", "/nonexistent/api.sock");
        Assert.Equal(ExitCode.Unreachable, (await Restore(path)).Item1);
        Assert.Contains("is a directory", (await Restore(_folder)).Item3, StringComparison.Ordinal);
        File.WriteAllBytes(path, [0xfd, .. "7zXZ"u8, .. new byte[2000].Select(_ => (byte)7)]);
        Assert.Contains("unpack it first", (await Restore(path)).Item3, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
