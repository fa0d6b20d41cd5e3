using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>The settings that many rules read. The rules of their attribute sets are not evaluated.</summary>
public static class CommonSettings
{
    extension(Configuration configuration)
    {
        /// <summary>True if the whole cluster is in maintenance mode.</summary>
        public bool IsInMaintenance => OptionKeys.MaintenanceMode.Of(configuration);

        /// <summary>True if stop-all-resources is set.</summary>
        public bool StopsAllResources => OptionKeys.StopAllResources.Of(configuration);

        /// <summary>The no-quorum-policy as it is spelled.</summary>
        public string NoQuorumPolicy => OptionKeys.NoQuorumPolicy.Of(configuration);
    }

    extension(Node node)
    {
        /// <summary>True if a permanent attribute puts the node in standby.</summary>
        public bool IsDrained => BooleanText.IsTrue(node.Attributes.EffectiveValue(AttributeName.Standby));
    }
}
