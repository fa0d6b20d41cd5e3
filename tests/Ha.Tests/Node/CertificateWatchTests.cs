using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node;

public sealed class CertificateWatchTests : IDisposable
{
    private readonly NodeSettings _settings = new() { StateDirectory = Directory.CreateTempSubdirectory().FullName };
    private readonly WebCertificate _served;
    private readonly List<string> _warnings = [];

    public CertificateWatchTests()
    {
        _served = new WebCertificate(_settings, Clock("2020-06-15"));
        _served.Prepare();
        File.SetLastWriteTimeUtc(_served.CertificateFile, DateTime.UnixEpoch);
    }

    public void Dispose() => Directory.Delete(_settings.StateDirectory, recursive: true);

    [Theory]
    [InlineData("2019-01-01", 2029)]
    [InlineData("2025-01-01", 2030)]
    [InlineData("2030-06-02", 2040)]
    [InlineData("2035-01-01", 2045)]
    public void A_self_signed_certificate_is_renewed_if_the_problem_lasts(string today, int lastYear)
    {
        var (watch, before) = (Watch(_settings, today), _served.Fingerprint());
        for (var check = 0; check < CertificateWatch.ChecksBeforeRenewal; check++)
        {
            Assert.Equal(before, _served.Fingerprint());
            Assert.Null(watch.Check());
        }

        Assert.Equal(lastYear, _served.Current().TargetCertificate.NotAfter.ToUniversalTime().Year);
        Assert.Equal(lastYear == 2030 ? 0 : 1, _warnings.Count);
    }

    [Theory]
    [InlineData("2019-01-01", " is not valid before 2020-06-14 00:00 UTC")]
    [InlineData("2030-05-31", null)]
    [InlineData("2030-06-02", " expires on 2030-06-15 00:00 UTC")]
    [InlineData("2030-06-16", " expired on 2030-06-15 00:00 UTC")]
    public void A_configured_certificate_is_reported_and_never_replaced(string today, string? expected)
    {
        var (path, before) = (_served.CertificateFile, _served.Fingerprint());
        var watch = Watch(_settings with { Page = _settings.Page with { Certificate = path } }, today);
        for (var check = 0; check <= CertificateWatch.ChecksBeforeRenewal; check++)
        {
            Assert.Equal(expected, watch.Check()?[path.Length..]);
        }

        Assert.Equal(before, _served.Fingerprint());
    }

    private static FakeTimeProvider Clock(string day) => new(DateTimeOffset.Parse($"{day}T00:00:00Z"));

    private CertificateWatch Watch(NodeSettings settings, string today) =>
        new(new WebCertificate(settings, Clock(today)), Clock(today), _warnings.Add);
}
