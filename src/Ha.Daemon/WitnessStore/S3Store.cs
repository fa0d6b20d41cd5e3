using System.Net;
using System.Security.Cryptography;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Ha.Actors.WitnessStore;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Proxy;
using Ha.Resources.Secrets;

namespace Ha.Daemon.WitnessStore;

/// <summary>An object store with Amazon S3's API. The credentials, the region and the endpoint are always given, so the
/// library never asks a metadata address for them.</summary>
/// <param name="secrets">Has the credentials. They are read for each request, so a new key needs no restart.</param>
/// <param name="proxy">Makes the HTTP client.</param>
internal sealed class S3Store(SecretStore secrets, SiteProxy proxy) : IObjectStore
{
    private const int MaxBytes = 16 * 1024;

    // Cloudflare R2 allows one write a second for each object. The first pause is shorter, because a claim is urgent.
    private static readonly int[] s_pausesMs = [300, 800, 1100, 1100];

    private readonly Lazy<HttpClient> _http =
        new(() => proxy.NewClient(followsRedirects: false, Timeout.InfiniteTimeSpan));

    private Connection? _last;

    /// <summary>How long the store may take for one request.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(3);

    public Task<StoreAnswer> Read(string url, string name) => Send(url, async (client, place, cancel) =>
    {
        using var response = await client.GetObjectAsync(place.Bucket, place.Prefix + name, cancel);
        var bytes = new byte[MaxBytes];
        var length = await response.ResponseStream.ReadAtLeastAsync(bytes, MaxBytes, throwOnEndOfStream: false, cancel);
        return response.ETag is [_, ..] tag ? new(StoreOutcome.Done, Encoding.UTF8.GetString(bytes, 0, length), tag)
            : new(StoreOutcome.Failed, $"the answer of {place.Endpoint} has no ETag, so this is no S3 endpoint");
    });

    public async Task<StoreAnswer> Write(string url, string name, string text, string? tag)
    {
        var answer = await Send(url, async (client, place, cancel) =>
        {
            var request = new PutObjectRequest
            {
                BucketName = place.Bucket, Key = place.Prefix + name, ContentBody = text, UseChunkEncoding = false,
                IfMatch = tag, IfNoneMatch = tag is null ? "*" : null,
            };
            try
            {
                return new(StoreOutcome.Done, Tag: (await client.PutObjectAsync(request, cancel)).ETag);
            }
            catch (AmazonServiceException e) when (e is { StatusCode: HttpStatusCode.NotImplemented } or { ErrorCode: "NotImplemented" })
            {
                return new(StoreOutcome.Failed, $"{StoreProbe.Unsuitable}does not implement conditional writes");
            }
        });

        // Amazon answers If-Match with 404 once the object is gone.
        return answer.Outcome == StoreOutcome.Missing ? new(StoreOutcome.Conflict) : answer;
    }

    private static StoreAnswer AnswerOf(AmazonServiceException error, StoreAddress place)
    {
        StoreAnswer Failed(string cause) => new(StoreOutcome.Failed, $"{place.Endpoint} {cause}");
        return (error.StatusCode, error.ErrorCode) switch
        {
            (_, "NoSuchKey") => new(StoreOutcome.Missing),
            (HttpStatusCode.PreconditionFailed or HttpStatusCode.Conflict, _) => new(StoreOutcome.Conflict),
            (_, "NoSuchBucket") => Failed($"has no bucket {place.Bucket}"),
            (_, "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "ExpiredToken") =>
                Failed($"rejects the key in the secret {StoreWitness.Secret} ({error.ErrorCode})"),
            (_, "AccessDenied") => Failed($"denies access; the key must be allowed to get, put and list objects in {place.Bucket}"),
            (_, "RequestTimeTooSkewed") => Failed("rejects this host's time"),
            (_, "AuthorizationHeaderMalformed" or "PermanentRedirect") =>
                Failed($"does not serve the bucket for the region {place.Region}; correct the host, or add ?region=REGION"),
            _ when IsThrottled(error) => Failed($"keeps refusing requests as too frequent (HTTP status {(int)error.StatusCode})"),
            (0, _) => Failed($"has failed: {CauseOf(error)}"),
            var (status, code) => Failed($"answers with HTTP status {(int)status} ({SafeText.Of(code ?? "no code")})"),
        };
    }

    private static bool IsThrottled(AmazonServiceException error) =>
        error is { StatusCode: HttpStatusCode.TooManyRequests } or { ErrorCode: "SlowDown" };

    private async Task<StoreAnswer> RepeatWhileThrottled(Func<CancellationToken, Task<StoreAnswer>> request)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                using var limit = new CancellationTokenSource(RequestTimeout, TimeProvider.System);
                return await request(limit.Token);
            }
            catch (AmazonServiceException e) when (IsThrottled(e) && attempt < s_pausesMs.Length)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(s_pausesMs[attempt]), TimeProvider.System);
            }
        }
    }

    private static string CauseOf(Exception error) => SafeText.Of(error.GetBaseException().Message).TrimEnd('.');

    private async Task<StoreAnswer> Send(
        string url, Func<AmazonS3Client, StoreAddress, CancellationToken, Task<StoreAnswer>> request)
    {
        if (StoreAddress.Parse(url, out var error) is not { } place)
        {
            return new(StoreOutcome.Failed, $"its URL is invalid: {error}");
        }

        // The first request loads the library, which must not hold up the caller's actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (secrets.Find($"secret://{StoreWitness.Secret}", out var key) is [_, ..] missing)
        {
            return new(StoreOutcome.Failed, missing);
        }

        if (key.Split(':', 2, StringSplitOptions.TrimEntries) is not [[_, ..] id, [_, ..] password])
        {
            return new(StoreOutcome.Failed, $"the secret {StoreWitness.Secret} is not in the form ACCESS_KEY_ID:SECRET_KEY");
        }

        try
        {
            var client = ClientFor(place, id, password);
            return await RepeatWhileThrottled(cancel => request(client, place, cancel));
        }
        catch (AmazonServiceException e)
        {
            return AnswerOf(e, place);
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            return new(StoreOutcome.Failed, $"{place.Endpoint} has not answered within {RequestTimeout.TotalSeconds} s");
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.NameResolutionError)
        {
            return new(StoreOutcome.Failed, $"the host name of {place.Endpoint} cannot be resolved");
        }
        catch (CryptographicException e)
        {
            // The key of the first HMAC is the secret key with a prefix of four characters, and needs 112 bits.
            return new(
                StoreOutcome.Failed,
                $"OpenSSL refuses to sign the request ({CauseOf(e)}); in FIPS mode, the secret key needs at least 10 characters");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or AmazonClientException or FormatException)
        {
            return new(StoreOutcome.Failed, $"the request to {place.Endpoint} has failed: {CauseOf(e)}");
        }
    }

    // All clients share one pool of connections, so one that is replaced leaves nothing behind.
    private AmazonS3Client ClientFor(StoreAddress place, string id, string password)
    {
        if (_last is { } last && (last.Place, last.Id, last.Password) == (place, id, password))
        {
            return last.Client;
        }

        var config = new AmazonS3Config
        {
            ServiceURL = place.Endpoint,
            AuthenticationRegion = place.Region,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            ForcePathStyle = true,
            AllowAutoRedirect = false,
            HttpClientFactory = new SharedClient(_http.Value),
            MaxErrorRetry = 0,
            DisableLogging = true,

            // Other stores than Amazon's reject the newer checksums.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        _last = new(place, id, password, new AmazonS3Client(new BasicAWSCredentials(id, password), config));
        return _last.Client;
    }

    private sealed record Connection(StoreAddress Place, string Id, string Password, AmazonS3Client Client);

    private sealed class SharedClient(HttpClient client) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => client;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
