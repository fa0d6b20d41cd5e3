using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>What a server answers to a command: a closed family.</summary>
public abstract record RespReply
{
    private RespReply()
    {
    }

    /// <summary>A text, also one such as OK.</summary>
    public sealed record Text(string Value) : RespReply;

    /// <summary>A whole number.</summary>
    public sealed record Number(long Value) : RespReply;

    /// <summary>It was not done. Begins with a word such as READONLY.</summary>
    public sealed record Refusal(string Reason) : RespReply;

    /// <summary>Several answers.</summary>
    public sealed record Items(ValueList<RespReply> Values) : RespReply;

    /// <summary>Nothing is there.</summary>
    public sealed record None : RespReply;
}
