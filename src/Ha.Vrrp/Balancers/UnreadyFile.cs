using Ha.Hocon;

namespace Ha.Vrrp.Balancers;

/// <summary>The file in which the guard lists the balancers that have no server in service, one on each line. The VRRP
/// process reads it.</summary>
/// <param name="control">The path of the VRRP process's control socket.</param>
internal sealed class UnreadyFile(string control)
{
    private readonly string _path = $"{control}.unready";
    private readonly SortedSet<string> _balancers = new(StringComparer.Ordinal);
    private bool? _isCurrent;

    /// <summary>Returns the listed balancers; none if the file cannot be read.</summary>
    public string[] Read() => RegularFile.Read(_path, HoconDocument.MaxBytes, out var read).Length == 0
        ? BomText.Of(read!.Bytes).Split('\n') : [];

    /// <summary>Adds or removes a balancer. A write that fails is repeated at the next call.</summary>
    public void Set(string balancer, bool isListed, Action<string> warn)
    {
        lock (_balancers)
        {
            if (!(isListed ? _balancers.Add(balancer) : _balancers.Remove(balancer)) && _isCurrent is true)
            {
                return;
            }

            try
            {
                File.WriteAllLines($"{_path}.new", _balancers);
                File.Move($"{_path}.new", _path, overwrite: true);
                _isCurrent = true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                if (_isCurrent is not false)
                {
                    warn($"Cannot write {_path} ({e.Message}). Until a retry succeeds, the routers decide on preemption with outdated server states. Check the free space and the permissions of that directory.");
                }

                _isCurrent = false;
            }
        }
    }
}
