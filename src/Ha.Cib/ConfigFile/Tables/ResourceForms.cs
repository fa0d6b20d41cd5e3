using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.InformationBase.ConfigFile.Tables;

/// <summary>Reads and writes the ID of the resource or tag that a constraint applies to. The ID is required unless the
/// constraint has resource sets.</summary>
/// <param name="fix">The fix to suggest if both the ID and the sets are missing.</param>
/// <param name="instead">An alternative key that may be set instead; empty for none.</param>
internal sealed class TargetForm(string fix, string instead = "") : TextForm
{
    public string Fix => fix;

    public string Instead => instead;

    public override string? Read(FileScope body, string name, string owner) => body.Name(name, NameKind.Resource);
}

/// <summary>Reads and writes a list of resource or tag IDs. In XML, each ID is a child element.</summary>
/// <param name="child">The name of those child elements.</param>
internal sealed class MembersForm(string child) : ValueForm<ValueList<string>>
{
    public override ValueKind Kind => ValueKind.List;

    public override string Child => child;

    public override bool IsSet(ValueList<string> value) => !value.IsEmpty;

    public override ValueList<string> Read(FileScope body, string name, string owner) =>
        body.Names(name, NameKind.Resource);

    public override void Write(TreeFields fields, string name, ValueList<string> value, string owner) =>
        fields.Names(name, value);

    public override ValueList<string> Read(CibScope scope, CibElement element, string name) =>
        element.All(child).Select(member => scope.Required(member, "id")).ToValueList();

    public override void Write(CibOutput output, string name, ValueList<string> value, string owner)
    {
        foreach (var member in value)
        {
            output.Open(child).Text("id", member).Close();
        }
    }
}

/// <summary>Reads and writes the resource sets of a constraint, in HOCON and in CIB XML.</summary>
internal sealed class SetsForm(ElementTable<ResourceSet> table) : ValueForm<ValueList<ResourceSet>>
{
    public override ValueKind Kind => ValueKind.List;

    public override string Child => "resource_set";

    public override bool IsSet(ValueList<ResourceSet> value) => !value.IsEmpty;

    public override ValueList<ResourceSet> Read(FileScope body, string name, string owner)
    {
        var sets = new List<ResourceSet>();
        foreach (var (index, set) in body.ObjectList(name).Index())
        {
            sets.Add(table.Read(
                set, new ResourceSet { Id = set.Text("id") ?? IdOf(owner, index), Origin = set.At }));
            if (sets[^1].Members.IsEmpty)
            {
                set.Diagnostics.Error(
                    "HA2021", set.Place, $"{set.Path} has no members", "list the ids of the set's resources, as in members = [first, second]");
            }
        }

        return sets.ToValueList();
    }

    public override void Write(TreeFields fields, string name, ValueList<ResourceSet> value, string owner) =>
        fields.List(name, value.Index(), set => table.Write(
            new TreeFields().Text("id", set.Item.Id == IdOf(owner, set.Index) ? null : set.Item.Id), set.Item));

    public override ValueList<ResourceSet> Read(CibScope scope, CibElement element, string name)
    {
        var sets = new List<ResourceSet>();
        foreach (var written in element.All(Child))
        {
            if (scope.Resolve(written) is { } set)
            {
                sets.Add(table.Read(scope, set, () => new ResourceSet { Id = set.Id, Origin = set.Origin }));
            }
        }

        return sets.ToValueList();
    }

    public override void Write(CibOutput output, string name, ValueList<ResourceSet> value, string owner)
    {
        foreach (var set in value)
        {
            output.Open(Child, set.Id.Length > 0 ? set.Id : $"{owner}-set");
            table.Write(output, set, owner);
            output.Close();
        }
    }

    /// <summary>Imports the sets. As in Pacemaker, an invalid attribute of a set is treated as unset.</summary>
    public override (ValueList<ResourceSet> Value, string Problem) Import(
        ValueList<ResourceSet> value, string owner, ImportedNames names) =>
        value.Any(set => set.Members.IsEmpty)
            ? (default, "one of the constraint's resource sets is empty")
            : (value.Select((set, index) => table.Import(
                set.Id.Length > 0 ? set : set with { Id = IdOf(owner, index) }, owner, names).Element).ToValueList(), "");

    /// <summary>Returns the ID of a set that a file leaves without one.</summary>
    public static string IdOf(string owner, int index) => $"{owner}-{index + 1}";
}
