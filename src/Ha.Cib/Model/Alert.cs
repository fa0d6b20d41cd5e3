namespace Ha.InformationBase.Model;

/// <summary>An alert definition: an external program or a built-in method that sends cluster events to
/// recipients.</summary>
public sealed record Alert
{
    /// <summary>The prefix of the built-in delivery methods.</summary>
    public const string BuiltInPrefix = "ha:";

    /// <summary>The built-in method that sends email.</summary>
    public const string Mail = "ha:mail";

    /// <summary>The built-in method that sends an HTTP request.</summary>
    public const string Webhook = "ha:webhook";

    /// <summary>The built-in methods that open and resolve incidents, and so send only conditions.</summary>
    public const string Alertmanager = "ha:alertmanager", PagerDuty = "ha:pagerduty";

    /// <summary>The built-in method that writes to the journal of the sending host.</summary>
    public const string Journal = "ha:journal";

    /// <summary>The default of <see cref="TimestampFormat"/>. Source: Pacemaker Explained, "Alerts".</summary>
    public const string DefaultTimestampFormat = "%H:%M:%S.%06N";

    /// <summary>The event types for the beginning and the end of all conditions, and of the critical ones.</summary>
    public const string Conditions = "conditions", Outages = "outages";

    /// <summary>Returns true for an event type that Pacemaker does not have.</summary>
    public static bool IsOwnEvent(string type) => type is Conditions or Outages;

    /// <summary>The alert's ID.</summary>
    public required string Id { get; init; }

    /// <summary>The path of the alert program, or the name of a built-in method.</summary>
    public required string Path { get; init; }

    /// <summary>The recipients. Each gets a separate delivery.</summary>
    public ValueList<string> Recipients { get; init; }

    /// <summary>The kinds of events to send: nodes, fencing, resources, attributes, conditions or outages. Empty means
    /// the first three.</summary>
    public ValueList<string> Events { get; init; }

    /// <summary>The timeout for one delivery.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The node attributes whose changes are sent; empty for all.</summary>
    public ValueList<string> Attributes { get; init; }

    /// <summary>The settings of a built-in method, or the environment variables for an alert program.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The format of the timestamp that is passed to an alert program, in the syntax of date(1).</summary>
    public string TimestampFormat { get; init; } = DefaultTimestampFormat;

    /// <summary>How long delivery to an unresponsive recipient is retried.</summary>
    public TimeSpan RetryFor { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}
