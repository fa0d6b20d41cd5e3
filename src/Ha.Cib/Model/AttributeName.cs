namespace Ha.InformationBase.Model;

/// <summary>The names of Pacemaker's node attributes that users set.</summary>
public static class AttributeName
{
    /// <summary>The booleans that drain a node, and that put it in maintenance mode.</summary>
    public const string Standby = "standby", Maintenance = "maintenance";
}
