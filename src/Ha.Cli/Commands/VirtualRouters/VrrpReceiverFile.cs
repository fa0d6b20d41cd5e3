using Ha.Api;
using Ha.Cli.Text;
using Ha.Vrrp.Config;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>Builds a <see cref="VrrpReceiver"/> from a file with a vrrp section.</summary>
internal static class VrrpReceiverFile
{
    /// <summary>Reads the file and builds the receiver for one host.</summary>
    /// <param name="call">Receives the errors.</param>
    /// <param name="path">A cluster configuration file, or a file with only a vrrp section.</param>
    /// <param name="name">The host's name among the routers' members. If null, the file's only member is used, or this
    /// host's name if there are several.</param>
    /// <returns>The receiver, or null and an exit code on error.</returns>
    public static (int Code, VrrpReceiver? Receiver) Read(Invocation call, string path, string? name)
    {
        var (bytes, error) = ClusterFileInput.ReadBytes(path);
        if (bytes is null)
        {
            return (call.Fail(ExitCode.BadData, error), null);
        }

        var (section, diagnostics) = VrrpReader.ReadFile(Path.GetFileName(path), bytes, isClusterFile: true);
        if (section is null)
        {
            DiagnosticsText.Print(call, path, diagnostics, withSummary: true);
            return (ExitCode.BadConfiguration, null);
        }

        var (plan, errors) = VrrpConfigResolver.Of(section, name ?? NodeOf(section), addressesOf: null);
        if (plan is null)
        {
            return (call.Fail(ExitCode.BadConfiguration, string.Join("\nha: ", errors)), null);
        }

        var routers = plan.Routers.Select(router => router.Settings).ToArray();
        return (ExitCode.Ok, new VrrpReceiver(
            routers, [.. routers.Select(router => router.Source).Where(source => !source.IsNone).Distinct()]));
    }

    private static string NodeOf(VrrpSection section)
    {
        var nodes = section.Routers.SelectMany(router => router.Members).Select(member => member.Node)
            .Distinct(StringComparer.Ordinal).ToList();
        return nodes.Count == 1 ? nodes[0] : Environment.MachineName;
    }
}
