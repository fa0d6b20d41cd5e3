using Ha.Databases.Settings;

namespace Ha.Redis;

/// <summary>Reads the settings and ACL users that clients depend on. Redis replicates neither.</summary>
internal static class RedisDigests
{
    private static readonly string[] s_names = ["maxmemory", "maxmemory-policy", "notify-keyspace-events", "timeout"];

    /// <summary>Returns the <see cref="SettingDigests"/>, or null if the server does not show its settings.</summary>
    public static async Task<string?> Read(RedisServer server)
    {
        var replies = await server.Send(
            CancellationToken.None, [.. s_names.Select(name => (string[])["config", "get", name]), ["acl", "list"]]);
        if (replies is null || replies.Any(reply => reply is not RespReply.Items))
        {
            return null;
        }

        var values = replies.Cast<RespReply.Items>().Select(reply => string.Join(
            '\n', reply.Values.OfType<RespReply.Text>().Select(text => text.Value)
                .Where(text => !text.StartsWith($"user {RedisServer.UserOf("")}", StringComparison.Ordinal))
                .SelectMany(text => text.Split(' ').Except(["sanitize-payload"]).Order(StringComparer.Ordinal))));
        return SettingDigests.Of(s_names.Append("acl").Zip(values));
    }
}
