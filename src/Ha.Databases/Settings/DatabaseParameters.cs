using Ha.InformationBase.ConfigFile;

namespace Ha.Databases.Settings;

/// <summary>Parses the kinds of parameters that all database agents have.</summary>
internal static class DatabaseParameters
{
    /// <summary>The diagnostic code for an invalid value.</summary>
    public const string ErrorCode = "HA2124";

    extension(ParameterParser from)
    {
        /// <summary>Returns a timeout or a limit for the lag, or null if it is unset.</summary>
        public TimeSpan? Limit(string name) => from.Text(name).Length == 0 ? null
            : from.Duration(name, TimeSpan.Zero, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));

        /// <summary>Returns the time after which an unresponsive server counts as failed.</summary>
        public TimeSpan SilenceTimeout() => from.Limit("silence_timeout") ?? TimeSpan.FromSeconds(5);

        /// <summary>Returns true if a primary accepts writes while no replica is connected.</summary>
        public bool GoesOnAlone() => from.Keyword("when_alone", "wait", "wait", "go-on") == "go-on";

        /// <summary>Returns a TCP port.</summary>
        public int Port(string name, int fallback) => from.Number(name, 1, ushort.MaxValue, fallback);

        /// <summary>Returns a data directory without a trailing slash, or null if it is unset.</summary>
        public string? DataDirectory(string name)
        {
            var path = from.Path(name)?.TrimEnd('/');
            if (path is "")
            {
                from.AddError(name, "", "write the server's own data directory");
            }

            return path;
        }
    }
}
