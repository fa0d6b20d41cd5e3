namespace Ha.Lab.Tests;

/// <summary>Names labs so that neither two tests nor two test processes use the same name.</summary>
internal static class LabPrefix
{
    private const int Letters = 26;

    // The process holds the lock until it exits.
    private static readonly (char Letter, FileStream Lock) s_process = ClaimLetter();
    private static int s_count;

    public static string Next() => $"t{(char)('a' + (Interlocked.Increment(ref s_count) % Letters))}{s_process.Letter}";

    private static (char, FileStream) ClaimLetter()
    {
        for (var letter = 'a'; ; letter++)
        {
            try
            {
                var path = Path.Combine(Path.GetTempPath(), $"ha-test-labs-{letter}.lock");
                return (letter, new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None));
            }
            catch (IOException) when (letter < 'z')
            {
                // Another test process holds this letter.
            }
        }
    }
}
