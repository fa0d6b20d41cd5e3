using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>A unit by any of its names.</summary>
internal static class UnitLookup
{
    /// <summary>Files that are longer are no units.</summary>
    private const int MaxFileBytes = 64 * 1024;

    /// <summary>A unit's own name and its object. Under an alias systemd tells nothing of its jobs; and it knows an
    /// alias only while the unit is enabled, which a unit of the cluster is not: then the unit files say whose it is.
    /// </summary>
    /// <returns>As <see cref="SystemdBus.Load"/>, the name that was given where there is no unit of it.</returns>
    public static async Task<UnitReply<(string Name, string Path)>> Find(
        SystemdBus bus, DbusConnection connection, string unit, CancellationToken cancel)
    {
        var (name, path, reply) = (unit, "", await bus.Load(connection, unit, cancel).ConfigureAwait(false));
        if (reply is UnitReply<string>.Answered first)
        {
            path = first.Value;
            switch (await bus.Read(connection, unit, path, cancel).ConfigureAwait(false))
            {
                case UnitReply<UnitState>.Answered { Value.Load: "not-found" }:
                    name = OwnerOf(unit, await bus.Folders(connection, cancel).ConfigureAwait(false));
                    break;
                case UnitReply<UnitState>.Answered answered:
                    name = answered.Value.Name;
                    break;
            }

            reply = name == unit ? reply : await bus.Load(connection, name, cancel).ConfigureAwait(false);
        }

        return reply switch
        {
            UnitReply<string>.Answered answered => new UnitReply<(string, string)>.Answered((name, answered.Value)),
            UnitReply<string>.Refused refused => new UnitReply<(string, string)>.Refused(refused.Name, refused.Text),
            UnitReply<string>.Lost lost => new UnitReply<(string, string)>.Lost(lost.Reason),
            _ => new UnitReply<(string, string)>.Lost("systemd did not answer"),
        };
    }

    /// <summary>The unit whose file says Alias= with this name; the name itself where there is none.</summary>
    internal static string OwnerOf(string alias, ValueList<string> folders)
    {
        try
        {
            return folders.Where(Directory.Exists)
                .SelectMany(folder => new DirectoryInfo(folder).EnumerateFiles("*" + Path.GetExtension(alias)))
                .Where(file => file is { LinkTarget: null, Length: < MaxFileBytes } && Gives(file.FullName, alias))
                .Select(file => file.Name)
                .FirstOrDefault() ?? alias;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return alias;
        }
    }

    private static bool Gives(string file, string alias) => File.ReadLines(file).Any(line =>
        line.StartsWith("Alias=", StringComparison.Ordinal)
        && line["Alias=".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Contains(alias, StringComparer.Ordinal));
}
