using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ha.Daemon.Web;

/// <summary>Renews the self-signed certificate of the web UI and the metrics, and reports any other one that is not
/// valid or expires soon.</summary>
internal sealed class CertificateWatch(WebCertificate certificate, TimeProvider time, Action<string> warn)
{
    /// <summary>A renewal changes the fingerprint, so NTP first gets time to correct the clock after a boot.</summary>
    public const int ChecksBeforeRenewal = 10;

    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_maxNotice = TimeSpan.FromDays(14);

    private int _failedChecks;

    /// <summary>Returns the problem that an administrator must solve, or null.</summary>
    public string? Check()
    {
        try
        {
            var problem = ProblemOf(certificate.Current().TargetCertificate);
            _failedChecks = problem is null ? 0 : _failedChecks + 1;
            if (problem is null || !certificate.IsGenerated)
            {
                return problem;
            }

            return _failedChecks < ChecksBeforeRenewal ? null : Renew(problem);
        }
        catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
        {
            // The files do not exist yet, or are being replaced. A server logs why it cannot start.
            return null;
        }
    }

    private string? Renew(string problem)
    {
        if (certificate.Renew().Length > 0)
        {
            return $"{problem}, and the daemon cannot write a new one";
        }

        _failedChecks = 0;
        warn($"Renewed the self-signed certificate, because {problem}. The new fingerprint is {certificate.Fingerprint()}");
        return null;
    }

    private string? ProblemOf(X509Certificate2 own)
    {
        var (now, start, end) = (time.GetUtcNow(), own.NotBefore.ToUniversalTime(), own.NotAfter.ToUniversalTime());
        if (now < start)
        {
            return Text("is not valid before", start);
        }

        // ACME clients renew when a third of the lifetime is left, which can be less than the usual notice.
        var notice = TimeSpan.FromTicks(Math.Min(s_maxNotice.Ticks, (end - start).Ticks / 5));
        return now + notice < end ? null : Text(now < end ? "expires on" : "expired on", end);
    }

    private string Text(string verb, DateTime at) =>
        string.Create(CultureInfo.InvariantCulture, $"{certificate.CertificateFile} {verb} {at:yyyy-MM-dd HH:mm} UTC");
}
