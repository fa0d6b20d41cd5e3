using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Daemon.Settings;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node.Outside;

/// <summary><c>ha check</c> against MinIO over TLS, with a private certificate authority.</summary>
public sealed class StoreOverTlsTests : IDisposable
{
    private const string KeyId = "witness", Key = "0123456789abcdef";

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-tls-").FullName;
    private readonly int _port = TestPorts.Next();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact, Requires(Need.Namespaces, Need.Minio), Trait("Tier", "full/integration")]
    public async Task The_store_passes_directly_and_through_a_proxy_only_if_its_certificate_is_trusted()
    {
        WriteCertificates();
        Directory.CreateDirectory($"{_directory}/data/bucket");
        Directory.CreateDirectory($"{_directory}/etc/ha");
        await File.WriteAllTextAsync($"{_directory}/etc/hosts", "127.0.0.1 localhost\n");
        await File.WriteAllTextAsync($"{_directory}/etc/ha/node.conf", $"state-folder = \"{_directory}\"");
        Assert.Equal("", new NodeSettings { StateDirectory = _directory }.OpenSecrets().Save(StoreWitness.Secret, $"{KeyId}:{Key}"));
        using var server = Process.Start(new ProcessStartInfo(
            Environment.GetEnvironmentVariable("HA_TEST_MINIO")!,
            ["server", "--quiet", "--address", $"127.0.0.1:{_port}", "--certs-dir", $"{_directory}/certs", $"{_directory}/data"])
        {
            Environment =
            {
                ["HOME"] = _directory, ["MINIO_ROOT_USER"] = KeyId, ["MINIO_ROOT_PASSWORD"] = Key, ["MINIO_UPDATE"] = "off",
                ["MINIO_BROWSER"] = "off",
            },
        })!;
        try
        {
            await Eventually.EqualAsync("", () => Check($"127.0.0.1:{_port}", isTrusted: true));
            Assert.NotEmpty(Directory.EnumerateFileSystemEntries($"{_directory}/data/bucket", "ha-check.test-*"));
            Assert.Matches("HA2243.*certificate", await Check($"127.0.0.1:{_port}", isTrusted: false));
            Assert.Matches("HA2243.*certificate", await Check($"localhost:{_port}", isTrusted: true));

            using var proxy = new MockProxy(_port) { Account = "bob:secret" };
            await File.WriteAllTextAsync($"{_directory}/etc/ha/agents.env", $"https_proxy=http://bob:secret@{proxy.Address}");
            Assert.Equal("", await Check($"127.0.0.1:{TestPorts.Next()}", isTrusted: true));
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    // Returns what the command has against the store. It gets an /etc of its own.
    private async Task<string> Check(string server, bool isTrusted)
    {
        await File.WriteAllTextAsync($"{_directory}/cluster.conf", $$"""
            cluster.properties { witness-store = "https://{{server}}/bucket", fencing-watchdog-timeout = 20s }
            nodes { n1 {}, n2 {} }
            """);
        using var command = Process.Start(new ProcessStartInfo(
            "/usr/bin/unshare",
            ["--mount", "sh", "-c", "mount --bind \"$1/etc\" /etc && exec \"$0\" check \"$1/cluster.conf\" 2>&1", $"{AppContext.BaseDirectory}/ha", _directory])
        {
            RedirectStandardOutput = true,
            Environment =
            {
                ["SSL_CERT_FILE"] = isTrusted ? $"{_directory}/ca.crt" : null,
                ["DOTNET_ROOT"] = Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}/../../.."),
            },
        })!;
        var lines = (await command.StandardOutput.ReadToEndAsync()).Split('\n');
        await command.WaitForExitAsync();
        return string.Join('\n', lines.Where(line => command.ExitCode != 0 || line.Contains("HA224", StringComparison.Ordinal)));
    }

    private void WriteCertificates()
    {
        var now = TimeProvider.System.GetUtcNow();
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var rootRequest = new CertificateRequest("CN=Test CA", rootKey, HashAlgorithmName.SHA256);
        rootRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var root = rootRequest.CreateSelfSigned(now.AddHours(-2), now.AddHours(2));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        using var own = request.Create(root, now.AddHours(-1), now.AddHours(1), [1]);
        Directory.CreateDirectory($"{_directory}/certs");
        File.WriteAllText($"{_directory}/ca.crt", root.ExportCertificatePem());
        File.WriteAllText($"{_directory}/certs/public.crt", own.ExportCertificatePem());
        File.WriteAllText($"{_directory}/certs/private.key", key.ExportPkcs8PrivateKeyPem());
    }
}
