using Ha.Node.Commands.Recipes;
using Ha.Postgres;

namespace Ha.Tests.Database;

/// <summary>The parameters that <c>ha init postgresql</c> takes from the host.</summary>
public sealed class PackagedServersTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("ha-packaged").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    // A file is PATH>TEXT, and ~ is the test's directory.
    [Theory]
    [InlineData("etc/17/main/postgresql.conf>", "", "pgdata=/var/lib/postgresql/17/main config=~/etc/17/main/postgresql.conf")]
    [InlineData("etc/17/main/postgresql.conf>data_directory = '/srv/a#b'  # moved", "", "pgdata=/srv/a#b config=~/etc/17/main/postgresql.conf")]
    [InlineData("etc/17/main/postgresql.conf>port = 5433", "pgdata=~/d", "config=~/etc/17/main/postgresql.conf port=5433 pgdata=~/d")]
    [InlineData("etc/17/main/postgresql.conf>|etc/17/b/postgresql.conf>data_directory '~/d'", "pgdata=~/d/", "config=~/etc/17/b/postgresql.conf pgdata=~/d/")]
    [InlineData("etc/15/main/postgresql.conf>|etc/17/main/postgresql.conf>|d/PG_VERSION>15", "pgdata=~/d", "config=~/etc/15/main/postgresql.conf pgdata=~/d")]
    [InlineData("etc/15/main/postgresql.conf>|etc/17/main/postgresql.conf>", "", "")]
    [InlineData("etc/17/main/postgresql.conf>|d/postgresql.conf>port=6000", "pgdata=~/d", "port=6000 pgdata=~/d")]
    [InlineData("etc/17/main/postgresql.conf>port = 5433|my.conf>data_directory = '/srv/db'", "config=~/my.conf", "pgdata=/srv/db config=~/my.conf")]
    [InlineData("etc/17/main/postgresql.conf>port = 5433", "pgdata=/d config=/c port=1", "pgdata=/d config=/c port=1")]
    [InlineData("pgsql/postgresql.conf>#port = 1", "", "pgdata=~/pgsql")]
    public void Parameters_that_were_not_given_come_from_the_server_that_matches(
        string files, string given, string expected)
    {
        string Rooted(string text) => text.Replace("~", _root, StringComparison.Ordinal);
        foreach (var file in Rooted(files).Split('|').Select(one => one.Split('>')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{file[0]}")!);
            File.WriteAllText($"{_root}/{file[0]}", $"{file[1]}\n");
        }

        var parameters = InitCommand.WithPostgresPaths(
            [.. Rooted(given).Split(' ').Select(RecipeParameter.Parse).OfType<RecipeParameter>()],
            new PackagedServers($"{_root}/etc", $"{_root}/pgsql"));
        Assert.Equal(Rooted(expected), string.Join(' ', parameters.Select(one => $"{one.Name}={one.Value}")));
    }
}
