using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Ha.Resources.Tls;

/// <summary>Adapts this process to a host whose OpenSSL is in FIPS mode. Source: fips_module(7).</summary>
public static unsafe class FipsMode
{
    private static readonly Lazy<string> s_md5 = new(LoadMd5);

    /// <summary>True if the kernel is in FIPS mode, or OpenSSL has loaded its FIPS provider.</summary>
    public static bool IsOn =>
        Linux.KernelFile.Read("/proc/sys/crypto/fips_enabled").StartsWith('1') || HasProvider("fips\0"u8);

    /// <summary>Makes MD5 available to Akka.Cluster, which hashes its members' names with it and protects nothing that
    /// way. Call this before the first use of MD5, because .NET selects the implementation only once.</summary>
    /// <remarks>.NET requests MD5 with the property "-fips", which OpenSSL's default provider satisfies. RHEL loads
    /// that provider in FIPS mode too. Elsewhere it is loaded here, and all other requests stay restricted to the FIPS
    /// provider.</remarks>
    /// <returns>An error message; empty on success.</returns>
    public static string AllowMd5ForNames() => s_md5.Value;

    private static string LoadMd5()
    {
        if (HasProvider("fips\0"u8) && !HasProvider("default\0"u8))
        {
            var requireFips = (delegate* unmanaged<nint, int, int>)Function("EVP_default_properties_enable_fips");
            var load = (delegate* unmanaged<nint, byte*, nint>)Function("OSSL_PROVIDER_load");
            fixed (byte* name = "default\0"u8)
            {
                _ = requireFips(0, 1) == 1 ? load(0, name) : 0;
            }
        }

        try
        {
#pragma warning disable CA5351 // This only tests whether the hash exists.
            _ = MD5.HashData([]);
#pragma warning restore CA5351
            return "";
        }
        catch (CryptographicException e)
        {
            return $"this host's OpenSSL refuses MD5 ({e.Message}), which the list of members needs for names, not for security. "
                + "Activate OpenSSL's default provider in openssl.cnf, and restart ha";
        }
    }

    private static bool HasProvider(ReadOnlySpan<byte> name)
    {
        var isAvailable = (delegate* unmanaged<nint, byte*, int>)Function("OSSL_PROVIDER_available");
        fixed (byte* start = name)
        {
            return isAvailable is not null && isAvailable(0, start) == 1;
        }
    }

    // Returns 0 with OpenSSL 1.1, which has no providers. Asking for the version makes .NET initialize the library
    // first.
    private static nint Function(string name) =>
        OperatingSystem.IsLinux() && SafeEvpPKeyHandle.OpenSslVersion >> 28 is >= 3 and var major
        && NativeLibrary.TryLoad($"libcrypto.so.{major}", out var library)
        && NativeLibrary.TryGetExport(library, name, out var address) ? address : 0;
}
