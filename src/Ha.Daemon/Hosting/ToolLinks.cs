using Ha.Api.CrmTools;

namespace Ha.Daemon.Hosting;

/// <summary>Maintains the directory of symbolic links through which agents find the emulated Pacemaker tools.</summary>
internal static class ToolLinks
{
    /// <summary>The name of the small native executable that forwards a tool's arguments to the daemon. It exists
    /// because an agent may call 40 tools during one failover, and the full ha executable takes about 100 ms to
    /// start.</summary>
    private const string Front = "ha-front";

    /// <summary>Creates the links, pointing to ha-front if it is installed and otherwise to ha.</summary>
    /// <returns>An error message; empty on success.</returns>
    public static string Create(string directory)
    {
        // Use the application's base directory, because on a shared .NET runtime the process path may be the dotnet
        // host.
        var program = Path.Combine(AppContext.BaseDirectory, "ha");
        var front = Path.Combine(AppContext.BaseDirectory, Front);
        try
        {
            if (!File.Exists(program))
            {
                return $"{program} is missing, so resource agents cannot run Pacemaker tools such as crm_attribute. Reinstall ha on this host.";
            }

            Directory.CreateDirectory(directory);
            var target = File.Exists(front) ? front : program;
            foreach (var name in AgentTools.Names)
            {
                var link = Path.Combine(directory, name);
                if (new FileInfo(link).LinkTarget != target)
                {
                    File.Delete(link);
                    File.CreateSymbolicLink(link, target);
                }
            }

            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"Cannot create the links through which resource agents run Pacemaker tools such as crm_attribute: {e.Message}";
        }
    }
}
