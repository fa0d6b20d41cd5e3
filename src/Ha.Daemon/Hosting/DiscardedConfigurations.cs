using Ha.Api;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Daemon.Hosting;

/// <summary>Saves this node's configuration if the cluster has continued without it, as after another node was
/// restored from a snapshot.</summary>
/// <remarks>The history cannot keep it, because the cluster uses its revision number again.</remarks>
/// <param name="directory">The state directory.</param>
/// <param name="report">Tells the administrator.</param>
internal sealed class DiscardedConfigurations(string directory, Action<string> report)
{
    private int _discardedLogs;
    private Cib? _own;

    /// <summary>Returns the task that writes the file, if one is due.</summary>
    public Task OnCommitted(CommitBatch batch)
    {
        if (batch.View.DiscardedLogs != _discardedLogs)
        {
            (_discardedLogs, _own) = (batch.View.DiscardedLogs, _own ?? batch.Before);
        }

        if (!batch.View.IsActive || _own is not { } own)
        {
            return Task.CompletedTask;
        }

        _own = null;
        return Task.Run(() => Save(own, batch.View.Cib, batch.Now));
    }

    private static string TextOf(Cib cib) =>
        ClusterFileWriter.Write(EditedConfiguration.WithoutState(cib.Configuration));

    private void Save(Cib own, Cib adopted, DateTimeOffset now)
    {
        var text = TextOf(own);
        if (own.Revision == 0 || text == TextOf(adopted))
        {
            return;
        }

        var path = Path.Combine(directory, FormattableString.Invariant($"discarded-{now.UtcDateTime:yyyyMMdd-HHmmss}.conf"));
        report($"The cluster has continued with a configuration that differs from this node's revision {own.Revision}. "
            + (PrivateFile.Write(path, text) is [_, ..] error ? $"That revision cannot be saved as {path}: {error}"
                : $"That revision is saved as {path}. Run 'ha apply {path} --dry-run' to see the differences."));
    }
}
