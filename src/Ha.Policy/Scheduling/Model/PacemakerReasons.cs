namespace Ha.Policy.Scheduling.Model;

/// <summary>The reasons for fencing, actions and roles that one stage records and another recognizes. The texts are
/// part of crm_simulate's output format and must not change; <c>ha why</c> translates them.</summary>
internal static class PacemakerReasons
{
    public const string PeerLeft = "peer is no longer part of the cluster";
    public const string PeerUnseen = "peer has not been seen by the cluster";
    public const string PeerProcessGone = "peer process is no longer available";
    public const string PeerDown = "peer is unexpectedly down";
    public const string NoQuorum = "cluster does not have quorum";
    public const string FencingRequested = "fencing was requested";
    public const string PeerRejected = "peer failed Pacemaker membership criteria";
    public const string JoinTimeout = "peer pending timed out on joining the process group";
    public const string PeerUnknown = "peer was in an unknown state";
    public const string StopUnrunnable = "stop is unrunnable";
    public const string TicketLost = "deadman ticket was lost";
    public const string ConnectionLost = "remote connection is unrecoverable";
    public const string ConnectionFailed = "the connection is unrecoverable";
    public const string ActiveWithoutConnection = "resources are active but connection is unrecoverable";
    public const string UnknownWithoutConnection = "resources are in unknown state and connection is unrecoverable";
    public const string ReconnectInterval = "reconnect interval is set";
    public const string RemoteShutdown = "remote shutdown";
    public const string RemoteReset = "remote reset";
    public const string DefinitionChange = "resource definition change";
    public const string Expired = "it expired";
    public const string ParametersChanged = "resource parameters have changed";
    public const string FailedPromotion = "failed promotion";

    /// <summary>Followed by the ID of the primary resource.</summary>
    public const string ColocationPrefix = "colocation with ";

    /// <summary>Follows the ID of a resource.</summary>
    public const string ThoughtActiveSuffix = " is thought to be active there";

    /// <summary>Follows the ID of a resource on a remote node.</summary>
    public const string RevocableSuffix =
        " is active there (fencing will be revoked if remote connection can be re-established elsewhere)";
}
