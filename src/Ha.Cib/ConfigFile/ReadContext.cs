using Ha.Hocon;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The kind of object that a name in a cluster configuration file must refer to.</summary>
internal enum NameKind
{
    /// <summary>The name must be a key of the nodes section.</summary>
    Node,

    /// <summary>The name must be the ID of a resource, group, clone, template or tag.</summary>
    Resource,

    /// <summary>The name must be the ID of a fence device in the fencing section.</summary>
    Device,

    /// <summary>The name must be the ID of a resource template in the templates section.</summary>
    Template,
}

/// <summary>A reference by name in a configuration file, with its position and key path for error messages.</summary>
internal sealed record NameReference(NameKind Kind, string Name, Position At, string Path);

/// <summary>Collects diagnostics and name references while a cluster configuration file is read.</summary>
internal sealed class ReadContext
{
    public DiagnosticList Diagnostics { get; } = new();

    /// <summary>The names to resolve after the whole file has been read.</summary>
    public List<NameReference> References { get; } = [];
}
