using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Engine.Transport;

namespace Ha.Daemon.Hosts;

/// <summary>Replaces the cluster key on all nodes while they run.</summary>
/// <remarks>A key file has the key that the node presents, and optionally a second key that it accepts. Each step is
/// completed on all nodes before the next begins, so every node always accepts the key that any other presents. The
/// first steps make all nodes present the same key, which repairs an interrupted rotation. Only the first full
/// member runs rotations, so two cannot interleave.</remarks>
/// <param name="settings">This node's settings.</param>
/// <param name="reload">Makes the engine read the key file, and returns an error message.</param>
internal sealed class KeyRotation(NodeSettings settings, Func<string> reload)
{
    private const string Check = "check";
    private const string Present = "present";
    private const string Accept = "accept";
    private const string Finish = "finish";

    private readonly Lock _gate = new();
    private int _isRunning;

    /// <summary>Returns the keys after a step, the presented one first; null if the step does not fit them.</summary>
    /// <param name="keys">The present keys in base64.</param>
    /// <param name="step">The step.</param>
    /// <param name="key">The key that the step is about.</param>
    public static string[]? Next(string[] keys, string step, string key) => step switch
    {
        Check when keys.Contains(key) => keys,
        Present when keys.Contains(key) => [key, .. keys.Where(other => other != key)],
        Accept => [keys[0], key],
        Finish when keys[0] == key => [key],
        _ => null,
    };

    /// <summary>Runs a rotation.</summary>
    /// <param name="askAll">Sends a request to every node, including this one.</param>
    /// <param name="isDryRun">True to only check that every node can take part.</param>
    public async Task<HostAnswer> Run(Func<HostRequest, Task<HostAnswer[]>> askAll, bool isDryRun)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
        {
            return new HostAnswer(settings.Name, HostAnswer.Failed, "A key rotation is already in progress. Wait for it to finish.");
        }

        try
        {
            var (old, next) = (ReadKeys()[0], Convert.ToBase64String(ClusterKey.Generate()));
            (string Step, string Key)[] steps =
                [(Check, old), (Present, old), (Accept, next), (Present, next), (Finish, next)];
            foreach (var (step, key) in isDryRun ? steps[..1] : steps)
            {
                var answers = await askAll(new HostRequest(HostRequestKind.KeyStep) { Name = step, Value = key });
                if (HostAnswer.Problems(answers) is { Length: > 0 } problems)
                {
                    return new HostAnswer(settings.Name, HostAnswer.Failed, step == Check
                        ? $"{problems} The key rotation was not started, because every node must be able to take part."
                        : $"{problems.TrimEnd('.')}. The key rotation is incomplete, but the nodes can still communicate. Fix the error, then run 'ha cluster rotate-key' again to complete the rotation.");
                }
            }

            return new HostAnswer(settings.Name, HostAnswer.Ok) { Changed = !isDryRun };
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <summary>Carries out one step on this node.</summary>
    public HostAnswer Step(HostRequest request)
    {
        lock (_gate)
        {
            var keys = ReadKeys();
            var next = Next(keys, request.Name, request.Value ?? "");
            var text = string.Join('\n', next ?? []) + "\n";
            using var valid = ClusterKey.Read(text, out _);
            if (next is null || valid is null)
            {
                return new HostAnswer(
                    settings.Name, HostAnswer.Failed,
                    $"The cluster key in {settings.KeyFile} on {settings.Name} differs from the key on the node where you ran 'ha cluster rotate-key'. "
                        + "The key must be the same on all nodes. Compare the file on every node, and copy the version that most nodes have to each node where it differs.");
            }

            text += RetiredKeys.LinesAfter(
                File.ReadAllText(settings.KeyFile), request.Name == Finish ? keys.Except(next) : []);
            var error = next.SequenceEqual(keys) ? "" : PrivateFile.Write(settings.KeyFile, ClusterKey.Heading + text);
            error = error.Length > 0 || request.Name == Check ? error : reload();
            error = error.Length > 0 || request.Name != Finish ? error : RevokeJoinTokens();
            return new HostAnswer(settings.Name, error.Length > 0 ? HostAnswer.Failed : HostAnswer.Ok, error);
        }
    }

    private string RevokeJoinTokens()
    {
        var tokens = EngineFiles.InvitationsOf(settings);
        return tokens.All().Select(token => tokens.Revoke(token.NodeId)).FirstOrDefault(error => error.Length > 0) ?? "";
    }

    private string[] ReadKeys() =>
        File.ReadAllLines(settings.KeyFile).Select(line => line.Trim())
            .Where(line => line.Length > 0 && line[0] != '#').ToArray() is { Length: > 0 } keys
            ? keys : throw new IOException($"{settings.KeyFile} on {settings.Name} contains no key, so the key cannot be rotated. Copy the file from another node.");
}
