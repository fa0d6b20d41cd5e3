using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>Caches the encoded CIB for API clients: complete for admins, and with secrets redacted for other roles. The
/// redacted form also omits parameter digests, which would allow offline password guessing.</summary>
internal static class EncodedCibCache
{
    private const string Hidden = "*****";
    private static readonly string[] s_digests =
        [nameof(HistoryEntry.Digest), nameof(HistoryEntry.RestartDigest), nameof(HistoryEntry.SecureDigest)];

    private static readonly ConditionalWeakTable<Cib, byte[]> s_fullBytes = [];
    private static readonly ConditionalWeakTable<Cib, byte[]> s_redactedBytes = [];
    private static readonly ConditionalWeakTable<Cib, Cib> s_redactedCibs = [];

    /// <summary>Returns the encoded CIB that a role may see.</summary>
    public static byte[] BytesFor(AccessRole role, Cib cib) => role == AccessRole.Admin
        ? s_fullBytes.GetValue(cib, CibCodec.Encode)
        : s_redactedBytes.GetValue(cib, EncodeRedacted);

    /// <summary>Returns the decoded CIB that a role may see.</summary>
    public static Cib For(AccessRole role, Cib cib) =>
        role == AccessRole.Admin ? cib : s_redactedCibs.GetValue(cib, DecodeRedacted);

    private static Cib DecodeRedacted(Cib cib) =>
        CibCodec.TryDecode(BytesFor(AccessRole.Viewer, cib), out Cib? open, out var error) ? open!
        : throw new InvalidOperationException($"the redacted CIB cannot be decoded: {error}");

    // Redacts the generic JSON tree instead of specific properties, so that new CIB fields are covered automatically.
    private static byte[] EncodeRedacted(Cib cib)
    {
        var root = JsonNode.Parse(CibCodec.Encode(cib))!;
        Redact(root);
        if (root[nameof(Cib.SourceText)] is not null)
        {
            // The original configuration file may contain secrets anywhere.
            root[nameof(Cib.SourceText)] = "";
        }

        return JsonSerializer.SerializeToUtf8Bytes(root);
    }

    private static void Redact(JsonNode? node)
    {
        switch (node)
        {
            case JsonArray array:
                foreach (var item in array.ToList())
                {
                    Redact(item);
                }

                break;
            case JsonValue scalar when scalar.TryGetValue(out string? text):
                var isRecipient = scalar.Parent is JsonArray { Parent: JsonObject } list
                    && list.GetPropertyName() == nameof(Alert.Recipients);
                if ((isRecipient ? EmbeddedSecrets.HostOnly(text) : EmbeddedSecrets.Hidden(CommandSecrets.Masked(text)))
                    is var shown && shown != text)
                {
                    scalar.ReplaceWith(shown);
                }

                break;
            case JsonObject body:
                foreach (var digest in s_digests)
                {
                    body.Remove(digest);
                }

                if (TextOf(body, nameof(NameValue.Name)) is { } name && SecretChecks.IsSecret(name)
                    && TextOf(body, nameof(NameValue.Value)) is { Length: > 0 } value
                    && !SecretChecks.IsReference(value))
                {
                    body[nameof(NameValue.Value)] = Hidden;
                }

                foreach (var (_, inner) in body.ToList())
                {
                    Redact(inner);
                }

                break;
        }
    }

    private static string? TextOf(JsonObject body, string name) =>
        body[name] is JsonValue value && value.TryGetValue(out string? text) ? text : null;
}
