using Ha.Hocon;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The kind of object that a name in a cluster configuration file must refer to.</summary>
internal enum NameKind
{
    /// <summary>A node.</summary>
    Node,

    /// <summary>A resource, group, clone, template or tag.</summary>
    Resource,

    /// <summary>A fence device.</summary>
    Device,

    /// <summary>A resource template.</summary>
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
