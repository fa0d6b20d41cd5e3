using Ha.Api;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

/// <summary>A database's records follow a rename, or the rename is refused while it runs.</summary>
public sealed class DatabaseRecordTests
{
    private const string Record = "5 7 n1 1 2:0/0 n2";

    private readonly HealthWorld _world = new(Named("db"));
    private readonly CibChange.SetConfiguration _rename =
        new(new HealthWorld(Named("shop")).Cib.Configuration, "", null, "");

    public DatabaseRecordTests() => _world.Set("postgresql-record-db", Record);

    [Theory]
    [InlineData("settle", true, null)]
    [InlineData("lose n3; settle", true, null)]
    [InlineData("property postgresql-unchecked-db n3", true, null)]
    [InlineData("property postgresql-record-shop old", true, "old")]
    [InlineData("property postgresql-record-shop old; lose n3; meta dbs target-role Stopped; settle", false, Record)]
    public void A_rename_never_starts_from_an_outdated_record(string commands, bool isRefused, string? copied)
    {
        _world.Do(commands);
        Assert.Equal(isRefused, DatabaseRecords.Refusal(_world.Cib, _rename) is not null);
        Assert.Equal(copied, MemberRoles.Apply(_world.Cib, _rename).Cib.Configuration.Property("postgresql-record-shop"));
    }

    [Fact]
    public void A_database_that_reuses_a_name_gets_a_warning()
    {
        var original = _world.Cib.Configuration;
        Assert.Empty(DatabaseRecords.Warnings(_world.Cib, original));
        _world.Configure("");
        Assert.Single(DatabaseRecords.Warnings(_world.Cib, original));
    }

    [Fact]
    public void A_database_that_returns_counts_on_no_replica()
    {
        var original = new CibChange.SetConfiguration(_world.Cib.Configuration, "", null, "");
        string? RecordAfter() => MemberRoles.Apply(_world.Cib, original).Cib.Configuration.Property("postgresql-record-db");
        Assert.Equal(Record, RecordAfter());
        _world.Configure("");
        Assert.Matches($@"^{string.Join(' ', Record.Split(' ')[..3])} 0 \S+ -$", RecordAfter());
    }

    private static string Named(string id) =>
        $"resources.{id}.agent = \"ha:postgresql\", clones.dbs {{ of = {id}, meta.promotable = true }}";
}
