using System.Text.Json;
using System.Threading.Channels;
using Ha.Api.Replies;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Hosts;

/// <summary>Keeps the cluster-wide secrets equal on all nodes. A daemon exchanges them with its peers when it starts,
/// when the membership changes and when a secret is set. The values never enter the log.</summary>
/// <param name="settings">This node's settings.</param>
/// <param name="connected">Returns the nodes whose daemon is connected to this one.</param>
/// <param name="isWitness">Returns true for a node that must not get the secrets.</param>
/// <param name="warn">Logs a warning.</param>
internal sealed class SecretSharing(
    NodeSettings settings, Func<IEnumerable<string>> connected, Func<string, bool> isWitness, Action<string> warn)
{
    // Keeps the TLS handshakes out of the first moments of a failover.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(1);

    private readonly SharedSecretFile _file = new(settings.StateDirectory);
    private readonly PeerClient _peers = new(settings);
    private readonly TaskCompletionSource _fetched = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Completes when the first peer has answered, or all have failed to.</summary>
    public Task Fetched => settings.IsEmbedded ? _fetched.Task : Task.CompletedTask;

    /// <summary>Schedules an exchange.</summary>
    public void Wake() => _due.Writer.TryWrite(true);

    /// <summary>Carries out the scheduled exchanges, and repeats them while a connected node has missed one.</summary>
    public async Task Run(CancellationToken cancel)
    {
        for (var pause = s_pause; await _due.Reader.ReadAsync(cancel);)
        {
            var isFirst = !_fetched.Task.IsCompleted;
            await Task.Delay(isFirst ? TimeSpan.Zero : pause, TimeProvider.System, cancel);
            var isComplete = false;
            try
            {
                var nodes = isFirst ? _peers.ReadNodes()?.Nodes.Select(node => node.Name) ?? []
                    : _file.All().Length > 0 ? connected() : [];
                _file.Merge([]);
                isComplete = !(await Exchange(nodes, "", cancel)).Any(answer =>
                    answer.State is HostAnswer.Unreachable or HostAnswer.Failed && connected().Contains(answer.Node));
                await TellWitnesses(cancel);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                warn($"Cannot update the cluster-wide secrets in {Path.Combine(settings.StateDirectory, SharedSecretFile.FileName)}: {(e is JsonException ? "the file is damaged." : e.Message)}");
            }

            _fetched.TrySetResult();
            pause = isComplete ? s_pause : TimeSpan.FromTicks(Math.Min(pause.Ticks * 2, s_longestPause.Ticks));
            if (!isComplete)
            {
                Wake();
            }
        }
    }

    /// <summary>Answers a peer's exchange with this node's secrets, and with whether it keeps its own value of the
    /// secret that the request names.</summary>
    public HostAnswer Serve(HostRequest request)
    {
        // A new witness asks before it has received the log that makes it one.
        if (request.Nodes.Append(settings.Name).Any(isWitness))
        {
            return new HostAnswer(settings.Name, HostAnswer.Ok);
        }

        var isChanged = _file.Merge(SharedSecretFile.Decode(request.Data));
        return AnswerOf(request.Name, isChanged) with { Data = SharedSecretFile.Encode(_file.All()) };
    }

    /// <summary>On a witness, removes the copies of cluster-wide secrets that it has from its time as a full member. It
    /// keeps any version that the sender lacks, which may be the only copy.</summary>
    public HostAnswer Drop(HostRequest request)
    {
        if (isWitness(settings.Name))
        {
            _file.Drop(SharedSecretFile.Decode(request.Data));
        }

        return new HostAnswer(settings.Name, HostAnswer.Ok);
    }

    /// <summary>Sets or removes a secret. The first answer is this node's.</summary>
    /// <param name="request">The request of <c>ha secret set</c> or <c>ha secret remove</c>.</param>
    /// <param name="nodes">All nodes of the cluster.</param>
    /// <param name="cancel">Cancels the requests to the peers.</param>
    public async Task<HostAnswer[]> Set(HostRequest request, IReadOnlyList<string> nodes, CancellationToken cancel)
    {
        var name = request.Name;
        if (Refusal(request) is { Length: > 0 } invalid)
        {
            return [new HostAnswer(settings.Name, HostAnswer.Failed, invalid)];
        }

        if (request.IsLocal || !settings.IsEmbedded || (_file.IsLocal(name) && !request.ReplacesLocal))
        {
            var others = nodes.Where(node => node != settings.Name && !settings.IsEmbedded && !request.IsLocal);
            return
            [
                SetLocal(_file, settings.Name, request),
                .. others.Select(node => new HostAnswer(node, HostAnswer.Unsupported)),
            ];
        }

        if (isWitness(settings.Name))
        {
            return [new HostAnswer(settings.Name, HostAnswer.Failed,
                "A witness (a node that only votes) holds no secrets. Run this command on another node. If the witness needs the secret to send alerts, add --local.")];
        }

        // Fetch first, so that the new version is above every reachable one, whatever the clocks say.
        nodes = [.. nodes.Where(node => !isWitness(node))];
        var seen = request.IsDryRun
            ? await _peers.Ask(
                nodes.Where(node => node != settings.Name),
                new HostRequest(HostRequestKind.ExchangeSecrets) { Name = name }, cancel)
            : await Exchange(nodes, name, cancel);
        var before = _file.Find(name);
        var isReplacing = request.ReplacesLocal
            && (_file.IsLocal(name) || seen.Any(answer => answer.State != HostAnswer.Ok));
        var isChanged = before?.Value != request.Value || isReplacing;
        if (before is null && _file.All().Length >= SharedSecretFile.MaxSecrets)
        {
            return [new HostAnswer(settings.Name, HostAnswer.Failed,
                $"The limit of {SharedSecretFile.MaxSecrets} cluster-wide secret names is reached (removed secrets still count). "
                    + "Reuse a name that you no longer need, or add --local to store the secret on this node only.")];
        }

        // A script for a release without shared secrets repeats its command on each host.
        var other = before?.Origin != settings.Name && (before?.Value is null) == (request.Value is null)
            ? before?.Origin : null;
        if (!isChanged || request.IsDryRun)
        {
            return
            [
                new HostAnswer(settings.Name, HostAnswer.Ok) { Changed = isChanged, LastChangedOn = other },
                .. seen.Select(answer => new HostAnswer(
                    answer.Node, isReplacing && answer.State == HostAnswer.KeptLocal ? HostAnswer.Ok : answer.State,
                    answer.Text)),
            ];
        }

        var version = Math.Max(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), (before?.Version ?? 0) + 1);
        _file.Merge(
            [new SharedSecret(
                name, request.Value, version, settings.Name, isReplacing ? version : before?.ReplacedAt ?? 0)]);
        Wake();
        var missing = seen.Where(answer => answer.State is HostAnswer.Unreachable or HostAnswer.Unsupported).ToList();
        var sent = await Exchange(nodes.Except(missing.Select(answer => answer.Node)), name, cancel);
        return [AnswerOf(name, isChanged: true) with { LastChangedOn = other }, .. sent, .. missing];
    }

    /// <summary>Stores new secrets on all connected nodes, and returns an error or an empty string.</summary>
    public async Task<string> Add(Dictionary<string, string> values, CancellationToken cancel)
    {
        try
        {
            if (values.Select(one => SecretStore.Validate(one.Key, one.Value)).FirstOrDefault(error => error != "")
                is { } invalid)
            {
                return invalid;
            }

            if (_file.All().Length + values.Count > SharedSecretFile.MaxSecrets)
            {
                return $"The limit of {SharedSecretFile.MaxSecrets} cluster-wide secret names is reached. Use 'ha secret set' with a name that you no longer need, and write \"secret://NAME\".";
            }

            var version = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            _file.Merge(values.Select(one => new SharedSecret(one.Key, one.Value, version, settings.Name, 0)));
            Wake();
            return (await Exchange(connected(), "", cancel)).FirstOrDefault(answer => answer.State != HostAnswer.Ok)
                is { } failed ? $"{failed.Node} has not received them. Check 'ha status', and try again. {failed.Text}" : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return e is JsonException ? $"{SharedSecretFile.FileName} is damaged." : e.Message;
        }
    }

    /// <summary>Sets or removes a node's own value. The answer has the state
    /// <see cref="HostAnswer.KeptLocal"/>.</summary>
    public static HostAnswer SetLocal(SharedSecretFile file, string node, HostRequest request)
    {
        var (name, value) = (request.Name, request.Value);
        var error = Refusal(request);
        var isChanged = error.Length == 0
            && (value is null ? file.IsLocal(name) : !file.Has(name, value) || !file.IsLocal(name));
        error = isChanged && !request.IsDryRun ? file.SetLocal(name, value) : error;
        return error.Length > 0
            ? new HostAnswer(node, HostAnswer.Failed, error)
            : new HostAnswer(node, HostAnswer.KeptLocal) { Changed = isChanged };
    }

    /// <summary>Returns the names of a node's secrets.</summary>
    public static SecretsReply ListOf(string stateDirectory)
    {
        var names = new NodeSettings { StateDirectory = stateDirectory }.OpenSecrets().Names();
        var file = new SharedSecretFile(stateDirectory);
        return new SecretsReply { Names = names, Shared = [.. names.Where(name => !file.IsLocal(name))] };
    }

    private static string Refusal(HostRequest request) => request.Value == EmbeddedSecrets.Mask
        ? $"{EmbeddedSecrets.Mask} is the mask that ha shows in place of a secret, so nothing was stored. Enter the real value."
        : SecretStore.Validate(request.Name, request.Value ?? "-");

    private async Task TellWitnesses(CancellationToken cancel)
    {
        if (!isWitness(settings.Name) && _file.All() is [_, ..] secrets
            && connected().Where(isWitness).ToList() is [_, ..] witnesses)
        {
            var versions = SharedSecretFile.Encode(secrets.Select(secret => secret with { Value = null }));
            await _peers.Ask(witnesses, new HostRequest(HostRequestKind.DropSecrets) { Data = versions }, cancel);
        }
    }

    private HostAnswer AnswerOf(string name, bool isChanged) => new(
        settings.Name,
        SecretStore.Validate(name, "-").Length == 0 && _file.IsLocal(name) ? HostAnswer.KeptLocal : HostAnswer.Ok)
    {
        Changed = isChanged,
    };

    // The returned answers contain no secrets.
    private Task<HostAnswer[]> Exchange(IEnumerable<string> nodes, string name, CancellationToken cancel)
    {
        var request = new HostRequest(HostRequestKind.ExchangeSecrets)
        {
            Name = name,
            Nodes = [settings.Name],
            Data = SharedSecretFile.Encode(_file.All()),
        };
        var peers = nodes.Where(node => node != settings.Name && !isWitness(node) && !isWitness(settings.Name));
        return Task.WhenAll(peers.Select(async node =>
        {
            var answer = (await _peers.Ask([node], request, cancel))[0];
            if (answer.Data is not null)
            {
                if (_file.Merge(SharedSecretFile.Decode(answer.Data)))
                {
                    Wake();
                }

                _fetched.TrySetResult();
            }

            return answer with { Data = null };
        }));
    }
}
