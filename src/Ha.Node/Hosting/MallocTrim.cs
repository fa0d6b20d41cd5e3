using Ha.Resources.Linux;

namespace Ha.Node.Hosting;

/// <summary>Returns freed native memory to the operating system with malloc_trim. The JIT compiler, TLS and database
/// libraries allocate mostly during startup, and glibc would otherwise retain about 10 MB after they free it.</summary>
internal static class MallocTrim
{
    private static readonly TimeSpan s_afterStart = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(10);

    /// <summary>Starts trimming periodically, until the returned timer is disposed.</summary>
    public static ITimer Start(TimeProvider time) => time.CreateTimer(_ => Trim(), null, s_afterStart, s_interval);

    private static void Trim()
    {
        try
        {
            _ = Libc.malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // malloc_trim exists only in glibc.
        }
    }
}
