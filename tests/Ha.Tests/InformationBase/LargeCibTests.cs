using Ha.InformationBase.Model;

namespace Ha.Tests.InformationBase;

/// <summary>The shortcuts that keep a CIB with many histories affordable change no result.</summary>
public sealed class LargeCibTests
{
    [Fact]
    public void The_history_index_agrees_with_a_scan_after_random_changes()
    {
        var random = new Random(1);
        var state = new NodeState { Name = "n1", Id = "1" };
        var expected = new SortedDictionary<string, ResourceHistory>(StringComparer.Ordinal);
        for (var step = 0; step < 5000; step++)
        {
            var id = $"r{random.Next(12)}";
            var changed = History(id, [.. Enumerable.Range(0, random.Next(3)).Select(_ => random.Next(-1, 20))]);
            state = HistoryIndex.Of(state).With(state, changed);
            expected[id] = changed;
            var kept = expected.Values.Where(one => !one.Entries.IsEmpty).ToValueList();
            Assert.Equal(kept, state.History);
            Assert.Equal(
                kept.SelectMany(one => one.Entries).Max(entry => (int?)entry.CallId),
                HistoryIndex.Of(state).LastCallId);
            Assert.Equal(changed.Entries.IsEmpty ? null : changed, HistoryIndex.Of(state).Find(id));
        }

        Assert.Equal(new NodeState { Name = "n1", Id = "1", History = state.History }, state);
        Assert.True(HistoryIndex.Of(state with { History = [History("b", 1), History("a", 7)] }) is
            { IsIrregular: true, LastCallId: 7 });
    }

    private static ResourceHistory History(string id, params int[] callIds) => new()
    {
        ResourceId = id,
        Agent = new AgentName("ocf", "lab", "a"),
        Entries = callIds.Select(callId => new HistoryEntry { Id = id, Operation = "monitor", CallId = callId })
            .ToValueList(),
    };
}
