using Ha.Mariadb.Server;
using Ha.Postgres.Server;
using Ha.Redis;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Adapts a database recipe to the server that is installed on this host.</summary>
internal static class RecipeDatabases
{
    /// <summary>Adds the server's layout, and its parameters as far as they were not given.</summary>
    public static async Task<RecipeRequest> Complete(
        RecipeRequest request, IHostReader host, CancellationToken cancel) => request.Recipe.Name switch
        {
            "postgresql" or ApplicationRecipe.Name => WithPostgres(request, new PackagedServers(request.Distribution)),
            "mariadb" => await WithMariadb(request, host, cancel),
            "redis" => WithRedis(request, host),
            _ => request,
        };

    internal static RecipeRequest WithPostgres(RecipeRequest request, PackagedServers servers)
    {
        var (data, config) = servers.Complete(request.Parameter("pgdata"), request.Parameter("config"));
        var port = PackagedServers.Setting(config ?? $"{data}/{PackagedServers.ConfigName}", "port");
        (string Name, string? Value)[] found = [("pgdata", data), ("config", config), ("port", port is "5432" ? null : port)];
        return With(
            request with { Postgres = servers.LayoutOf(data) },
            found.Where(one => one.Value is not null).Select(one => (one.Name, one.Value!)));
    }

    private static async Task<RecipeRequest> WithMariadb(
        RecipeRequest request, IHostReader host, CancellationToken cancel)
    {
        var layout = PackagedServer.LayoutOf(request.Distribution, host);
        return With(
            request with { Mariadb = layout },
            await PackagedServer.Parameters(layout, host, request.Parameter("config"), cancel));
    }

    // An administrator who names a program or a configuration file has chosen another server than the package's.
    private static RecipeRequest WithRedis(RecipeRequest request, IHostReader host)
    {
        var layout = PackagedRedis.LayoutOf(request.Distribution, host);
        var isPackaged = (request.Parameter("program") ?? request.Parameter("config")) is null;
        return With(request with { Redis = layout }, isPackaged ? PackagedRedis.Parameters(layout, host) : []);
    }

    private static RecipeRequest With(RecipeRequest request, IEnumerable<(string Name, string Value)> found) =>
        request with
        {
            Parameters =
            [
                .. found.Where(one => request.Parameter(one.Name) is null)
                    .Select(one => new RecipeParameter(null, one.Name, one.Value)),
                .. request.Parameters,
            ],
        };
}
