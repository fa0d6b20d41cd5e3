using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Policy;

namespace Ha.Tests.Policy;

public sealed class TimeTextTests
{
    private static readonly TimeZoneInfo s_berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    // A Friday, 17:30 in Berlin.
    private static readonly DateTimeOffset s_now = new(2027, 1, 8, 16, 30, 0, 700, TimeSpan.Zero);

    [Theory]
    [InlineData("2027-01-08 16:00", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("2027-01-08t16:00:05.25", "2027-01-08T16:00:05.250+01:00")]
    [InlineData("2027-01-08", "2027-01-08T00:00:00.000+01:00")]
    [InlineData("2026-07-01 9:05", "2026-07-01T09:05:00.000+02:00")]
    [InlineData("20270108T160005", "2027-01-08T16:00:05.000+01:00")]
    [InlineData("2027-008 10", "2027-01-08T10:00:00.000+01:00")]
    [InlineData("2027-W01-5", "2027-01-08T00:00:00.000+01:00")]
    [InlineData("2027-01-08 15:00:00.120Z", "2027-01-08T16:00:00.120+01:00")]
    [InlineData("2027-01-08 15:00 utc", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("2027-01-08T10:00-05:00", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("2027-01-08 10:00 America/New_York", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("Fri 2027-01-08 16:00:00 CET", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("16:00", "2027-01-08T16:00:00.000+01:00")]
    [InlineData("18:00", "2027-01-07T18:00:00.000+01:00")]
    [InlineData("Yesterday", "2027-01-07T00:00:00.000+01:00")]
    [InlineData("yesterday 3:00", "2027-01-07T03:00:00.000+01:00")]
    [InlineData("today UTC", "2027-01-08T01:00:00.000+01:00")]
    [InlineData("now", "2027-01-08T17:30:00.700+01:00")]
    [InlineData("1 hour", "2027-01-08T16:30:00.700+01:00")]
    [InlineData("1h 30min ago", "2027-01-08T16:00:00.700+01:00")]
    [InlineData("-2H", "2027-01-08T15:30:00.700+01:00")]
    [InlineData("1 week ago", "2027-01-01T17:30:00.700+01:00")]
    [InlineData("@1799420400", "2027-01-08T16:00:00.000+01:00")]
    public void A_past_time_is_read_as_journalctl_reads_it(string text, string expected) =>
        Assert.Equal(expected, TimeText.Show(TimeText.Since(text, s_now, s_berlin)!.Value, s_berlin));

    [Theory]
    [InlineData("")]
    [InlineData("3")]
    [InlineData("1600")]
    [InlineData("1M")]
    [InlineData("25:00")]
    [InlineData("16:60")]
    [InlineData("03:12:05.")]
    [InlineData("2027-02-30")]
    [InlineData("0001-01-01 00:00+14:00")]
    [InlineData("9999-12-31 24:00")]
    [InlineData("08/01/2027")]
    [InlineData("Mon 2027-01-08")]
    [InlineData("16:00 Mars/Olympus")]
    [InlineData("16:00+99")]
    [InlineData("999999999d")]
    public void Other_text_is_no_time(string text)
    {
        Assert.Null(TimeText.Since(text, s_now, s_berlin));
        Assert.Null(TimeText.Next(text, s_now, s_berlin));
    }

    [Fact]
    public void A_period_ends_with_its_last_second_and_not_in_the_future()
    {
        Assert.Equal(999, TimeText.Until("16:00", s_now, s_berlin)?.Millisecond);
        Assert.Equal(250, TimeText.Until("16:00:00.25", s_now, s_berlin)?.Millisecond);
        Assert.Null(TimeText.Until("tomorrow", s_now, s_berlin));
        Assert.Null(TimeText.Since("+1h", s_now, s_berlin));
    }

    [Theory]
    [InlineData("3:00", "2027-01-09T03:00:00.000+01:00", 34_200)]
    [InlineData("24:00", "2027-01-09T00:00:00.000+01:00", 23_400)]
    [InlineData("18:00", "2027-01-08T18:00:00.000+01:00", 1_800)]
    [InlineData("17:00Z", "2027-01-08T18:00:00.000+01:00", 1_800)]
    [InlineData("tomorrow 18:00", "2027-01-09T18:00:00.000+01:00", 88_200)]
    [InlineData("90m", "2027-01-08T19:00:00.700+01:00", 5_400)]
    [InlineData("today 17:00", "2027-01-08T17:00:00.000+01:00", -1_800)]
    public void A_scheduled_time_is_exact(string text, string expected, long delay)
    {
        var request = ScheduledProcedure.WithDelay(new ProcedureRequest("start", "k", At: text), s_now, s_berlin)!;
        Assert.Equal((expected, delay), (request.At, request.DelaySeconds!.Value));
    }

    [Theory]
    [InlineData("2027-03-27T12:00Z", "3:00", "2027-03-28T03:00:00.000+02:00")]
    [InlineData("2027-03-27T12:00Z", "2:30", "2027-03-28T03:30:00.000+02:00")]
    [InlineData("2026-10-24T12:00Z", "2:30", "2026-10-25T02:30:00.000+02:00")]
    [InlineData("2026-10-25T00:45Z", "2:30", "2026-10-25T02:30:00.000+01:00")]
    public void A_time_of_day_follows_daylight_saving_time(string now, string text, string expected) =>
        Assert.Equal(
            expected, TimeText.Show(TimeText.Next(text, DateTimeOffset.Parse(now), s_berlin)!.Value, s_berlin));
}
