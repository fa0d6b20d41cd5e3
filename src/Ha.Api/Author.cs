namespace Ha.Api;

/// <summary>The author of a change. The log and the history store it as one text, such as "root (login alice)", which
/// older releases show unchanged.</summary>
/// <param name="Account">The account or token that made the request.</param>
/// <param name="Login">The user who became root through sudo or su, or null.</param>
internal sealed record Author(string Account, string? Login)
{
    private const string RootWithLogin = "root (login ";

    public string Text => Login is null ? Account : $"{Account} (login {Login})";

    public static Author Parse(string text) =>
        text.StartsWith(RootWithLogin, StringComparison.Ordinal) && text.EndsWith(')')
            ? new Author("root", text[RootWithLogin.Length..^1])
            : new Author(text, null);
}
