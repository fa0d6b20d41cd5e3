using System.Globalization;
using Ha.Daemon.Events;
using Ha.History;

namespace Ha.Tests.Node;

/// <summary>What a node sees of its own history that is missing in it.</summary>
public sealed class HistoryBackfillTests
{
    [Theory]
    [InlineData(0, "1 2 3", "")]                                    // a new cluster
    [InlineData(5, "6 7 =7 8", "")]                                 // nothing
    [InlineData(5, "=5 6 7 =7", "")]                                // a restart
    [InlineData(5, "=9 10 11", "steps 11-19 events 60000-99999")]   // killed before it was written
    [InlineData(5, "=5 20 21 =21", "steps 11-39 events 60000-199999")]  // a long absence
    [InlineData(5, "8 =8 12", "steps 11-15 events 60000-79999 steps 17-23 events 90000-119999")]
    [InlineData(0, "700 =700", "steps 1-1399 events 10000-6999999")]   // a lost disk, or a new node
    public void Steps_show_what_is_missing(long last, string steps, string expected) => Assert.Equal(
        expected, Show(HistoryBackfill.GapsInSteps(last * 2, [.. steps.Split(' ').Select(StepOf)])));

    [Theory]
    [InlineData(0, "1:root 2:root", "")]
    [InlineData(3, "4:root 6:root", "revisions 5-5")]
    [InlineData(3, "7:", "revisions 4-7")]                          // made while it was away
    [InlineData(3, "4: 5:root", "revisions 4-4")]
    [InlineData(3, "4:ana 5:root", "revisions 4-4")]                // applied while catching up
    public void Revisions_show_what_is_missing(long last, string revisions, string expected) => Assert.Equal(
        expected, Show(HistoryBackfill.GapsInRevisions(last, [.. revisions.Split(' ').Select(RevisionOf)])));

    private static string Show(IEnumerable<HistoryGap> gaps) => string.Join(' ', gaps.Select(gap => string.Create(
        CultureInfo.InvariantCulture, $"{gap.Stream} {gap.Above + 1}-{gap.Below - 1}")));

    private static PastStep StepOf(string word)
    {
        var index = long.Parse(word.TrimStart('='), CultureInfo.InvariantCulture);
        return new PastStep { Number = (index * 2) + (word[0] == '=' ? 1 : 0), At = default, IsWhole = word[0] == '=' };
    }

    private static PastRevision RevisionOf(string word) => new()
    {
        Number = long.Parse(word.Split(':')[0], CultureInfo.InvariantCulture), At = default, Who = word.Split(':')[1],
        From = word.EndsWith(":root", StringComparison.Ordinal) ? "n1" : "",
    };
}
