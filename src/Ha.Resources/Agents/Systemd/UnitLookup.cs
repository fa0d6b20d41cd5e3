using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Resolves a unit name or alias to the unit's primary name.</summary>
internal static class UnitLookup
{
    /// <summary>Larger files are not searched, because they cannot be unit files.</summary>
    private const int MaxFileBytes = 64 * 1024;

    /// <summary>Returns a unit's primary name and object path. The primary name is needed because systemd does not
    /// report jobs under an alias. systemd resolves an alias only for an enabled unit, and the cluster's units need
    /// not be enabled, so the unit files are searched as a fallback.</summary>
    /// <returns>The name and path, or systemd's error. If no such unit exists, the name is returned
    /// unchanged.</returns>
    public static async Task<UnitReply<(string Name, string Path)>> Find(
        SystemdBus bus, DbusConnection connection, string unit, CancellationToken cancel)
    {
        var (name, path, reply) = (unit, "", await bus.Load(connection, unit, cancel));
        if (reply is UnitReply<string>.Answered first)
        {
            path = first.Value;
            switch (await bus.Read(connection, unit, path, cancel))
            {
                case UnitReply<UnitState>.Answered { Value.Load: "not-found" }:
                    name = OwnerOf(unit, await bus.UnitSearchPath(connection, cancel));
                    break;
                case UnitReply<UnitState>.Answered answered:
                    name = answered.Value.Name;
                    break;
            }

            reply = name == unit ? reply : await bus.Load(connection, name, cancel);
        }

        return reply switch
        {
            UnitReply<string>.Answered answered => new UnitReply<(string, string)>.Answered((name, answered.Value)),
            UnitReply<string>.Refused refused => new UnitReply<(string, string)>.Refused(refused.Name, refused.Text),
            UnitReply<string>.Lost lost => new UnitReply<(string, string)>.Lost(lost.Reason),
            _ => new UnitReply<(string, string)>.Lost("systemd did not respond"),
        };
    }

    /// <summary>Returns the unit whose file declares the name in <c>Alias=</c>, or the name itself if there is
    /// none.</summary>
    internal static string OwnerOf(string alias, ValueList<string> directories)
    {
        try
        {
            return directories.Where(Directory.Exists)
                .SelectMany(folder => new DirectoryInfo(folder).EnumerateFiles("*" + Path.GetExtension(alias)))
                .Where(
                    file => file is { LinkTarget: null, Length: < MaxFileBytes } && DeclaresAlias(file.FullName, alias))
                .Select(file => file.Name)
                .FirstOrDefault() ?? alias;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return alias;
        }
    }

    private static bool DeclaresAlias(string file, string alias) => File.ReadLines(file).Any(line =>
        line.StartsWith("Alias=", StringComparison.Ordinal)
        && line["Alias=".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Contains(alias, StringComparer.Ordinal));
}
