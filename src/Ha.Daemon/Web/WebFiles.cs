using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Web;

/// <summary>Serves the web UI's static files, which are embedded resources that are loaded and cached on first
/// use.</summary>
internal static class WebFiles
{
    private const string ResourcePrefix = "page/";

    private static readonly ConcurrentDictionary<string, WebFile> s_read = new(StringComparer.Ordinal);

    /// <summary>The names of all static files.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        .. typeof(WebFiles).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal)).Select(
                name => name[ResourcePrefix.Length..]),
    ];

    /// <summary>Returns the file for a request path; null if there is none.</summary>
    public static WebFile? Find(string path)
    {
        var name = path == "/" ? "index.html" : path.TrimStart('/');
        return Names.Contains(name) ? s_read.GetOrAdd(name, Read) : null;
    }

    /// <summary>Responds with the file, or with 304 Not Modified if the browser's ETag matches.</summary>
    public static async Task Answer(HttpContext context, WebFile file)
    {
        var (request, response) = (context.Request, context.Response);
        response.Headers.ETag = file.Tag;
        response.Headers.CacheControl = "no-cache";
        response.Headers.Vary = "Accept-Encoding";
        if (request.Headers.IfNoneMatch == file.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        var isPacked = request.Headers.AcceptEncoding.ToString().Contains("br", StringComparison.Ordinal);
        var bytes = isPacked ? file.Packed : file.Bytes;
        if (isPacked)
        {
            response.Headers.ContentEncoding = "br";
        }

        response.ContentType = file.Type;
        response.ContentLength = bytes.Length;
        if (!HttpMethods.IsHead(request.Method))
        {
            await response.Body.WriteAsync(bytes, context.RequestAborted);
        }
    }

    private static WebFile Read(string name)
    {
        using var stream = typeof(WebFiles).Assembly.GetManifestResourceStream(ResourcePrefix + name)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        using var packed = new MemoryStream();
        using (var brotli = new BrotliStream(packed, CompressionLevel.Optimal))
        {
            brotli.Write(bytes);
        }

        return new WebFile(
            Path.GetExtension(name) switch
            {
                ".html" => "text/html; charset=utf-8",
                ".css" => "text/css; charset=utf-8",
                ".js" => "text/javascript; charset=utf-8",
                ".svg" => "image/svg+xml",
                _ => "application/octet-stream",
            },
            bytes, packed.ToArray(), $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes)[..12])}\"");
    }
}

/// <summary>A static file of the web UI.</summary>
/// <param name="Type">The media type.</param>
/// <param name="Bytes">The uncompressed content.</param>
/// <param name="Packed">The Brotli-compressed content.</param>
/// <param name="Tag">The ETag, derived from a hash of the content.</param>
internal sealed record WebFile(string Type, byte[] Bytes, byte[] Packed, string Tag);
