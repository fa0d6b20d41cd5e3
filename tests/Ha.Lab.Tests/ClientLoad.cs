namespace Ha.Lab.Tests;

/// <summary>Alternately requests a page from the lab's virtual IP and commits a change, until it is disposed.</summary>
internal sealed class ClientLoad : IDisposable
{
    private readonly Lab _lab;
    private readonly Thread _thread;
    private volatile bool _isStopping;
    private int _failedRequests;
    private int _changes;

    /// <param name="lab">The lab.</param>
    /// <param name="host">The host on which the changes are submitted.</param>
    public ClientLoad(Lab lab, int host)
    {
        _lab = lab;
        _thread = new Thread(() => Run(host));
        _thread.Start();
    }

    public int FailedRequests => Volatile.Read(ref _failedRequests);

    /// <summary>Waits until two more changes have been committed.</summary>
    public void AwaitProgress()
    {
        var before = Volatile.Read(ref _changes);
        _lab.Until("committed changes", () => Volatile.Read(ref _changes) >= before + 2);
    }

    public void Dispose()
    {
        _isStopping = true;
        _thread.Join();
    }

    // A change may fail while a daemon restarts. A request may not.
    private void Run(int host)
    {
        const string Request = "import urllib.request as u; print(u.urlopen('http://10.77.0.100', timeout=30).status)";
        for (var round = 0; !_isStopping; round++)
        {
            if (_lab.Command("client", "env", "-i", "/usr/bin/python3", "-c", Request).Trim() != "200")
            {
                Interlocked.Increment(ref _failedRequests);
            }

            if (_lab.On(host, "/run/ha/tools/crm_attribute", "--name", "load", "--update", $"{round}").Code == 0)
            {
                Interlocked.Increment(ref _changes);
            }
        }
    }
}
