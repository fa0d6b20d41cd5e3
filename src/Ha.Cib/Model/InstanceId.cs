namespace Ha.InformationBase.Model;

/// <summary>Helpers for the IDs of clone instances. Such an ID is the resource's ID, a colon and a number, such as
/// <c>db:0</c>.</summary>
public static class InstanceId
{
    /// <summary>Returns the resource id without the instance number. Other ids are returned unchanged.</summary>
    public static string ResourceOf(string id) =>
        id.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? id[..colon] : id;
}
