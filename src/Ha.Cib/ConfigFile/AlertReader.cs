using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Reads and validates an alerts.ID section of the cluster configuration file.</summary>
internal static class AlertReader
{
    private static readonly string[] s_events =
        ["nodes", "fencing", "resources", "attributes", Alert.Conditions, Alert.Outages];

    // For each built-in alert type: its allowed parameters, and a description of its recipients for error messages
    // (null if it takes no recipients).
    private static readonly (string Path, string[] Parameters, string? Recipients)[] s_builtIn =
    [
        (Alert.Mail, ["server", "tls", "from", "user", "password"], "email addresses, such as ops@example.com"),
        (Alert.Webhook, ["header", "secret"], "URLs, such as https://chat.example.com/hook"),
        (Alert.Alertmanager, ["header", "secret"], "URLs, such as http://monitor.example.com:9093"),
        (Alert.PagerDuty, ["secret"], "the URL of the Events API, such as https://events.pagerduty.com/v2/enqueue"),
        (Alert.Journal, [], null),
    ];

    public static Alert Read(string id, FileScope body)
    {
        var parameters = body.Object("params");
        var alert = new Alert
        {
            Id = id,
            Path = body.Required("path", $"set path to the program to run for each alert, or to a built-in alert type: {string.Join(", ", s_builtIn.Select(one => one.Path))}"),
            Recipients = body.Texts("recipients"),
            Events = body.Texts("events"),
            Timeout = body.Duration("timeout") ?? TimeSpan.FromSeconds(30),
            Attributes = body.Texts("attributes"),
            TimestampFormat = body.Text("timestamp-format") ?? Alert.DefaultTimestampFormat,
            RetryFor = body.Duration("retry-for") ?? TimeSpan.FromHours(1),
            Parameters = (parameters?.Fields.Select(field => field.Name) ?? [])
                .Select(name => (Name: name, Value: parameters!.Text(name))).Where(pair => pair.Value is not null)
                .ToValueMap(pair => pair.Name, pair => pair.Value!),
            Origin = body.At,
        };
        foreach (var unknown in alert.Events.Where(one => !s_events.Contains(one, StringComparer.Ordinal)))
        {
            ReportError(body, "events", $"contains the unknown event type '{unknown}' (valid types: {string.Join(", ", s_events)})", Suggestion.For(unknown, s_events));
        }

        if (TimePattern.FirstInvalid(alert.TimestampFormat) is { } wrong)
        {
            ReportError(body, "timestamp-format", $"contains the unsupported format '{wrong}'", $"the supported formats are {TimePattern.Known}");
        }

        if (!alert.Attributes.IsEmpty && !alert.Events.Contains("attributes"))
        {
            ReportError(body, "attributes", "has no effect, because this alert's 'events' list does not include changes of node attributes", "add the event type 'attributes' to that list");
        }

        CheckSecrets(parameters, alert);
        if (alert.Path.StartsWith(Alert.BuiltInPrefix, StringComparison.Ordinal))
        {
            CheckBuiltIn(body, parameters, alert);
        }

        body.RejectUnknownKeys(SchemaCatalog.Alert);
        return alert.Path is Alert.Alertmanager or Alert.PagerDuty ? AsPager(body, alert) : alert;
    }

    // Alertmanager routes by severity. By default, PagerDuty pages for every alert.
    private static Alert AsPager(FileScope body, Alert alert)
    {
        foreach (var type in alert.Events.Intersect(s_events).Where(type => !Alert.IsOwnEvent(type)).Take(1))
        {
            ReportError(
                body, "events", $"contains '{type}', which {alert.Path} cannot send, because such events are never resolved",
                "write conditions or outages");
        }

        if (alert.Path == Alert.PagerDuty && alert.Parameters.GetValueOrDefault("secret") is null or "")
        {
            body.Diagnostics.Error(
                "HA2003", body.Place, $"{body.Path} has no integration key",
                "store the key with 'ha secret set NAME', and write params.secret = \"secret://NAME\"");
        }

        var usual = alert.Path == Alert.PagerDuty ? Alert.Outages : Alert.Conditions;
        return alert.Events.IsEmpty ? alert with { Events = [usual] } : alert;
    }

    private static void ReportError(FileScope body, string name, string what, string fix) =>
        body.Diagnostics.Error("HA2011", body.PlaceOf(name), $"{body.Join(name)} {what}", fix);

    private static void CheckSecrets(FileScope? parameters, Alert alert)
    {
        foreach (var (name, value) in alert.Parameters)
        {
            if (SecretChecks.IsSecret(name) && value.Length > 0 && !SecretChecks.IsReference(value))
            {
                parameters!.Diagnostics.PrivateError(
                    "HA2104", parameters.PlaceOf(name), $"{parameters.Join(name)} is a secret in plain text",
                    $"store the value with 'ha secret set NAME', and write {name} = \"secret://NAME\" to refer to it");
            }
        }
    }

    private static void CheckBuiltIn(FileScope body, FileScope? parameters, Alert alert)
    {
        var known = s_builtIn.FirstOrDefault(one => one.Path == alert.Path);
        if (known.Path is null)
        {
            string[] paths = [.. s_builtIn.Select(one => one.Path)];
            ReportError(body, "path", $"is '{alert.Path}', which is not a built-in alert type (use one of: {string.Join(", ", paths)})", Suggestion.For(alert.Path, paths));
            return;
        }

        parameters?.RejectUnknownKeys(known.Parameters);
        if (known.Recipients is { } recipients && alert.Recipients.IsEmpty)
        {
            body.Diagnostics.Error("HA2003", body.Place, $"{body.Path} has no recipients", $"write {recipients}");
        }
        else if (known.Recipients is null && !alert.Recipients.IsEmpty)
        {
            ReportError(body, "recipients", $"is not used by {alert.Path}", "remove it");
        }

        foreach (var recipient in alert.Recipients.Where(one => !SecretChecks.IsReference(one)))
        {
            var isRight = alert.Path == Alert.Mail
                ? recipient.IndexOf('@') is > 0 and var at && at < recipient.Length - 1
                    && !recipient.Any(letter => letter == ' ' || PlainText.IsUnsafe(letter))
                : Uri.TryCreate(recipient, UriKind.Absolute, out var address) && address.Scheme is "http" or "https";
            if (!isRight && known.Recipients is not null)
            {
                ReportError(body, "recipients", $"contains the invalid recipient '{recipient}'", $"write {known.Recipients}");
            }
        }

        if (alert.Parameters.GetValueOrDefault("tls") is { } tls and not ("auto" or "always" or "never"))
        {
            ReportError(parameters!, "tls", $"has the invalid value '{tls}'", "write auto (use TLS if the server offers it), always or never");
        }
    }
}
