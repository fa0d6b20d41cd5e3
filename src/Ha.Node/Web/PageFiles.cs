using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Web;

/// <summary>The page's own files. They are a part of the program, and read from it when somebody asks.</summary>
internal static class PageFiles
{
    private const string Folder = "page/";

    private static readonly ConcurrentDictionary<string, PageFile> s_read = new(StringComparer.Ordinal);

    /// <summary>Their names.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        .. typeof(PageFiles).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(Folder, StringComparison.Ordinal)).Select(name => name[Folder.Length..]),
    ];

    /// <summary>Finds a file by the path of a request; null for none.</summary>
    public static PageFile? Find(string path)
    {
        var name = path == "/" ? "index.html" : path.TrimStart('/');
        return Names.Contains(name) ? s_read.GetOrAdd(name, Read) : null;
    }

    /// <summary>Answers with a file, or says that the browser has it.</summary>
    public static async Task Answer(HttpContext context, PageFile file)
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
            await response.Body.WriteAsync(bytes, context.RequestAborted).ConfigureAwait(false);
        }
    }

    private static PageFile Read(string name)
    {
        using var stream = typeof(PageFiles).Assembly.GetManifestResourceStream(Folder + name)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        using var packed = new MemoryStream();
        using (var brotli = new BrotliStream(packed, CompressionLevel.Optimal))
        {
            brotli.Write(bytes);
        }

        return new PageFile(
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

/// <summary>One of them.</summary>
/// <param name="Type">Its media type.</param>
/// <param name="Bytes">As it is.</param>
/// <param name="Packed">The same for browsers that take Brotli.</param>
/// <param name="Tag">Another one for another content.</param>
internal sealed record PageFile(string Type, byte[] Bytes, byte[] Packed, string Tag);
