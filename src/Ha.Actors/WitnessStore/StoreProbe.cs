namespace Ha.Actors.WitnessStore;

/// <summary>Tests an object store with an object of its own. A test can expose a store whose conditions are not atomic,
/// but cannot prove that they are.</summary>
/// <param name="store">The store.</param>
/// <param name="url">The place in it.</param>
/// <param name="name">The object to use.</param>
/// <param name="nonce">Makes the content of each write unique.</param>
public sealed class StoreProbe(IObjectStore store, string url, string name, string nonce)
{
    /// <summary>How the problem of an unsuitable store begins.</summary>
    public const string Unsuitable = "the witness store is not safe to use, because it ";

    private const int Races = 3, Writers = 4;

    private readonly ConditionalWriter _writer = new(store, url, name);
    private int _writes;

    /// <summary>Replaces the object once. Returns the problem, or empty.</summary>
    public async Task<string> TestWrite() => ProblemOf(await Replace());

    /// <summary>Tests the conditions, also with concurrent writers. Returns the problem, or empty.</summary>
    public async Task<string> TestConditions()
    {
        var first = await Replace();
        var second = first.Outcome == StoreOutcome.Done ? await Write(first.Tag) : first;
        if (second.Outcome != StoreOutcome.Done)
        {
            return ProblemOf(second);
        }

        foreach (var (tag, header) in ((string?, string)[])[(first.Tag, "If-Match"), (null, "If-None-Match")])
        {
            if (await Write(tag) is { Outcome: not StoreOutcome.Conflict } answer)
            {
                return answer.Outcome == StoreOutcome.Done ? $"{Unsuitable}ignores {header}" : ProblemOf(answer);
            }
        }

        var problem = "";
        for (var race = 0; race < Races && problem.Length == 0; race++)
        {
            problem = await Race();
        }

        return problem;
    }

    private static string ProblemOf(StoreAnswer answer) => answer.Outcome switch
    {
        StoreOutcome.Done => "",
        StoreOutcome.Failed => answer.Text,
        _ => "the witness store has refused a write although its condition was true",
    };

    private async Task<string> Race()
    {
        var before = await store.Read(url, name);
        if (before.Outcome != StoreOutcome.Done)
        {
            return ProblemOf(before);
        }

        var answers = await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => Write(before.Tag)));
        var winners = Array.FindAll(answers, answer => answer.Outcome == StoreOutcome.Done);
        if (winners.Length > 1)
        {
            return $"{Unsuitable}has accepted several concurrent writes with the same condition";
        }

        var after = await store.Read(url, name);
        return winners.Length == 1 && after.Tag == before.Tag ? $"{Unsuitable}returns outdated content, as a cache does"
            : ProblemOf(after);
    }

    private async Task<StoreAnswer> Replace() =>
        await store.Read(url, name) is var read && read.Outcome == StoreOutcome.Failed ? read : await Write(read.Tag);

    private Task<StoreAnswer> Write(string? tag) => _writer.Write(name, $"{nonce} {_writes++}\n", tag);
}
