using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>The request of an HTTP health check, and the statuses that count as success.</summary>
/// <param name="Path">The request target, in printable ASCII without spaces.</param>
/// <param name="Host">The Host header and TLS server name, in the same characters; empty for the address.</param>
/// <param name="IsTls">True for HTTPS.</param>
/// <param name="Statuses">Inclusive ranges of status codes.</param>
public sealed record HttpProbe(string Path, string Host, bool IsTls, ValueList<(int First, int Last)> Statuses)
{
    /// <summary>The maximum length of <see cref="Path"/> and of <see cref="Host"/>.</summary>
    public const int MaxLength = 1024;

    /// <summary>The statuses that count as success by default for a balancer or a router.</summary>
    public static ValueList<(int First, int Last)> Successful => [(200, 299)];

    /// <summary>The default for a resource, which must not be restarted for a redirect.</summary>
    public static ValueList<(int First, int Last)> SuccessfulOrRedirected => [(200, 399)];

    /// <summary>True if a status that rejects the request, such as 401 or 404, causes no restart.</summary>
    public bool DoubtsClientErrors { get; init; }

    /// <summary>True if the text cannot end a field of the request or add another.</summary>
    public static bool IsSafe(string text) =>
        text.Length <= MaxLength && text.All(letter => letter is > ' ' and <= '~');
}
