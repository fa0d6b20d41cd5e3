using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>A RESP2 reply from a Redis server.</summary>
public closed record RespReply
{
    /// <summary>A bulk string, or a simple string such as OK.</summary>
    public sealed record Text(string Value) : RespReply;

    /// <summary>An integer reply.</summary>
    public sealed record Number(long Value) : RespReply;

    /// <summary>An error reply. The reason starts with an error code such as READONLY.</summary>
    public sealed record Error(string Reason) : RespReply;

    /// <summary>An array of replies.</summary>
    public sealed record Items(ValueList<RespReply> Values) : RespReply;

    /// <summary>A null reply.</summary>
    public sealed record None : RespReply;
}
