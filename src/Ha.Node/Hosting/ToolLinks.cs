using Ha.Cli.CrmTools;

namespace Ha.Node.Hosting;

/// <summary>The folder of links that agents find their helper commands in.</summary>
internal static class ToolLinks
{
    /// <summary>The small program that hands its words to the running node: an agent may call forty helper commands
    /// during one failover, and our own program takes a tenth of a second to start.</summary>
    private const string Front = "ha-front";

    /// <summary>Makes them: to the small program beside this one, else to this one.</summary>
    /// <returns>Empty, or why they could not be made.</returns>
    public static string Make(string folder)
    {
        // Where the program runs in a shared runtime, its own file stands beside its library.
        var program = Path.Combine(AppContext.BaseDirectory, "ha");
        var front = Path.Combine(AppContext.BaseDirectory, Front);
        try
        {
            if (!File.Exists(program))
            {
                return $"{program} is not there: agents that call helper commands will not find them";
            }

            Directory.CreateDirectory(folder);
            var target = File.Exists(front) ? front : program;
            foreach (var name in AgentTools.Names)
            {
                var link = Path.Combine(folder, name);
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
            return $"agents will not find their helper commands: {e.Message}";
        }
    }
}
