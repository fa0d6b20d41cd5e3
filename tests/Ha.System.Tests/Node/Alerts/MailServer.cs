using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Ha.Tests.Node.Alerts;

/// <summary>A mail server on loopback that keeps what it gets. Source: RFC 5321, 3207 and 4954.</summary>
internal sealed class MailServer : IDisposable
{
    private readonly TcpListener _listener;
    private readonly X509Certificate2? _certificate;
    private readonly string _refusal;

    /// <param name="port">Where; 0 for a free port.</param>
    /// <param name="offersTls">It takes STARTTLS, with a certificate that nobody knows, and then wants ha/secret.</param>
    /// <param name="refusal">What it answers to a recipient; empty to take it.</param>
    public MailServer(int port = 0, bool offersTls = false, string refusal = "")
    {
        _listener = new TcpListener(IPAddress.Loopback, port);
        _certificate = offersTls ? OwnCertificate() : null;
        _refusal = refusal;
        _listener.Start();
        _ = Accept();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The mails, and before each how it came.</summary>
    public List<string> Mails { get; } = [];

    public bool HasQuit { get; private set; }

    public void Dispose()
    {
        _listener.Dispose();
        _certificate?.Dispose();
    }

    private static X509Certificate2 OwnCertificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var made = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(500));
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pfx), null);
    }

    private async Task Accept()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync();
                _ = Talk(client);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The end.
        }
    }

    private async Task Talk(TcpClient client)
    {
        using var _ = client;
        Stream stream = client.GetStream();
        var how = "plain";
        try
        {
            await Say(stream, "220 here");
            while (await Line(stream) is { } line)
            {
                switch (line.Split(' ')[0].ToUpperInvariant())
                {
                    case "EHLO":
                        await Say(stream, _certificate is null ? "250 here"
                            : how == "plain" ? "250-here\r\n250 STARTTLS" : "250-here\r\n250 AUTH PLAIN");
                        break;
                    case "STARTTLS":
                        await Say(stream, "220 go");
                        var secure = new SslStream(stream);
                        await secure.AuthenticateAsServerAsync(_certificate!);
                        (stream, how) = (secure, "tls");
                        break;
                    case "AUTH":
                        var said = Encoding.UTF8.GetString(Convert.FromBase64String(line.Split(' ')[^1]));
                        how += said == "\0ha\0secret" ? " signed in" : " stranger";
                        await Say(stream, said == "\0ha\0secret" ? "235 fine" : "535 who?");
                        break;
                    case "RCPT" when _refusal.Length > 0:
                        await Say(stream, _refusal);
                        break;
                    case "QUIT":
                        HasQuit = true;
                        await Say(stream, "221 bye");
                        break;
                    case "DATA":
                        await Say(stream, "354 go on");
                        var text = new StringBuilder($"{how}\n");
                        while (await Line(stream) is { } part and not ".")
                        {
                            text.Append(part).Append('\n');
                        }

                        lock (Mails)
                        {
                            Mails.Add(text.ToString());
                        }

                        await Say(stream, "250 taken");
                        break;
                    default:
                        await Say(stream, "250 ok");
                        break;
                }
            }
        }
        catch (Exception e) when (e is IOException or System.Security.Authentication.AuthenticationException)
        {
            // The client went.
        }
    }

    private static Task Say(Stream stream, string line) =>
        stream.WriteAsync(Encoding.ASCII.GetBytes(line + "\r\n")).AsTask();

    private static async Task<string?> Line(Stream stream)
    {
        var line = new List<byte>();
        var letter = new byte[1];
        while (await stream.ReadAsync(letter) > 0)
        {
            if (letter[0] == '\n')
            {
                return Encoding.UTF8.GetString([.. line]).TrimEnd('\r');
            }

            line.Add(letter[0]);
        }

        return null;
    }
}
