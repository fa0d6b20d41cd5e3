using System.Runtime.InteropServices;

namespace Ha.Resources.Linux;

/// <summary>An entry of the passwd database.</summary>
internal sealed record UserEntry(string Name, uint UserId, uint GroupId, string Home);

/// <summary>An entry of the group database.</summary>
internal sealed record GroupEntry(uint GroupId, IReadOnlyList<string> Members);

/// <summary>Looks up users and groups through NSS, which includes LDAP and SSSD. A lookup can block while a directory
/// server is unreachable. It returns null if the entry does not exist or cannot be read.</summary>
internal static unsafe class NameService
{
    private const int BufferTooSmall = 34;
    private const int FirstBufferBytes = 1024;
    private const int FirstGroupCount = 64;

    // The entry of a group contains the names of all its members.
    private const int MaxBufferBytes = 16 << 20;

    private delegate int Query(void* entry, byte* buffer, nuint size, void** found);

    public static UserEntry? User(string name) => Find<Passwd, UserEntry>(
        (entry, buffer, size, found) => Libc.getpwnam_r(name, entry, buffer, size, found), UserOf);

    public static UserEntry? User(uint id) => Find<Passwd, UserEntry>(
        (entry, buffer, size, found) => Libc.getpwuid_r(id, entry, buffer, size, found), UserOf);

    public static GroupEntry? Group(string name) => Find<NativeGroup, GroupEntry>(
        (entry, buffer, size, found) => Libc.getgrnam_r(name, entry, buffer, size, found), GroupOf);

    /// <summary>Returns the IDs of all groups of a user, including its primary group.</summary>
    public static uint[] GroupsOf(UserEntry user)
    {
        // A call with too little room fails, and sets the count to the number of groups.
        for (var count = FirstGroupCount; ;)
        {
            var groups = new uint[count];
            fixed (uint* start = groups)
            {
                if (Libc.getgrouplist(user.Name, user.GroupId, start, ref count) >= 0)
                {
                    return groups[..count];
                }
            }

            if (count <= groups.Length)
            {
                return [user.GroupId];
            }
        }
    }

    private static TResult? Find<TNative, TResult>(Query query, Func<TNative, TResult> convert)
        where TNative : unmanaged
        where TResult : class
    {
        for (var size = FirstBufferBytes; size <= MaxBufferBytes; size *= 4)
        {
            fixed (byte* buffer = new byte[size])
            {
                TNative entry = default;
                void* found = null;
                if (query(&entry, buffer, (nuint)size, &found) != BufferTooSmall)
                {
                    return found is null ? null : convert(entry);
                }
            }
        }

        return null;
    }

    private static UserEntry UserOf(Passwd entry) =>
        new(TextAt(entry.Name), entry.UserId, entry.GroupId, TextAt(entry.Home));

    private static GroupEntry GroupOf(NativeGroup entry)
    {
        var members = new List<string>();
        for (var member = (nint*)entry.Members; member is not null && *member != 0; member++)
        {
            members.Add(TextAt(*member));
        }

        return new GroupEntry(entry.GroupId, members);
    }

    private static string TextAt(nint address) => Marshal.PtrToStringUTF8(address) ?? "";

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Passwd(
        nint Name, nint Password, uint UserId, uint GroupId, nint Comment, nint Home, nint Shell);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct NativeGroup(nint Name, nint Password, uint GroupId, nint Members);
}
