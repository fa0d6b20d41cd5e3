namespace Ha.Actors.WitnessStore;

/// <summary>Writes objects with the form of the tag that the store accepts. HTTP requires the quotes around a tag, but
/// Ceph before 19.2.7 and 20.2.1, which several providers run, refuses every write that has them.</summary>
/// <remarks>
/// <para>Each write starts with the standard form, and nothing is remembered. A claim therefore works right after a
/// boot, and after the provider has upgraded.</para>
/// <para>The quotes are dropped only after the store has refused a condition that is true. Both requests name the same
/// version and the first has had no effect, so together they are one write of <c>store.pml</c>.</para>
/// <para>Before that, the store must refuse a wrong tag without quotes. One that ignores a header which it cannot parse
/// would otherwise grant the claims of both nodes.</para>
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="url">The place in it.</param>
/// <param name="testName">An object whose content does not matter.</param>
internal sealed class ConditionalWriter(IObjectStore store, string url, string testName)
{
    private const string WrongTag = "00000000000000000000000000000000";

    /// <inheritdoc cref="IObjectStore.Write"/>
    public async Task<StoreAnswer> Write(string name, string text, string? tag)
    {
        var answer = await store.Write(url, name, text, tag);
        if (answer.Outcome != StoreOutcome.Conflict || tag is not ['"', .. var bare, '"'])
        {
            return answer;
        }

        var current = await store.Read(url, name);
        if (current.Tag != tag)
        {
            return current.Outcome == StoreOutcome.Failed ? current : answer;
        }

        var test = await store.Write(url, testName, text, WrongTag);
        return test.Outcome switch
        {
            StoreOutcome.Conflict => await store.Write(url, name, text, bare),
            StoreOutcome.Done => new(StoreOutcome.Failed, $"{StoreProbe.Unsuitable}refuses If-Match with quotes, and ignores it without them"),
            _ => test,
        };
    }
}
