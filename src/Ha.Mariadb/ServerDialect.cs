using System.Globalization;
using Ha.Resources.Agents;

namespace Ha.Mariadb;

/// <summary>What MariaDB and MySQL say differently: options, statements, answers, and how data is copied.</summary>
internal abstract class ServerDialect
{
    /// <summary>MariaDB's.</summary>
    public static readonly ServerDialect Mariadb = new MariadbDialect();

    /// <summary>MySQL's.</summary>
    public static readonly ServerDialect Mysql = new MysqlDialect();

    /// <summary>What follows "start", "stop" and "reset" where replication is meant.</summary>
    public abstract string Replica { get; }

    /// <summary>The variable that lets a replica acknowledge, from its next connection on.</summary>
    public abstract string Acknowledging { get; }

    /// <summary>The variable that lets commits wait for a replica.</summary>
    public abstract string Waiting { get; }

    /// <summary>Keeps from writing as many accounts as the server can.</summary>
    public abstract string Seal { get; }

    /// <summary>That keeps all accounts from writing: on a sealed server no commit waits.</summary>
    public abstract bool SealsAll { get; }

    /// <summary>Asks for what <see cref="LookOf"/> reads. No "show status": that stands still while a commit waits for
    /// a replica.</summary>
    public abstract string LookText { get; }

    /// <summary>Asks for how many of the transactions up to a position still wait, a blank, and that
    /// position.</summary>
    public abstract string CompletedText { get; }

    /// <summary>Asks for threads that keep a replica from stopping, for a minute, where it has received half a
    /// transaction; null where none do.</summary>
    public abstract string? LingeringText { get; }

    /// <summary>Asks for a statement that ends the long wait of one commit, and of no later one; null where a replica
    /// that connects answers for what it has already.</summary>
    public abstract string? StuckText { get; }

    /// <summary>The function that waits until a position is applied, and gives 0 then.</summary>
    public abstract string WaitFunction { get; }

    /// <summary>Reads the answers to <see cref="LookText"/>, by the names of their columns.</summary>
    /// <exception cref="InvalidOperationException">They make no sense.</exception>
    public abstract MariadbLook LookOf(IReadOnlyDictionary<string, string> said);

    /// <summary>Names the server that is followed from where this one's data ends.</summary>
    public abstract string Follow(MariadbSettings settings, string address, MariadbLook look);

    /// <summary>Makes the user that replicas connect as, on a server that is sealed.</summary>
    public abstract string MakeUser(MariadbSettings settings, uint primaryId);

    /// <summary>Lets the log of a fresh copy begin at this position.</summary>
    public abstract string BeginCopy(string position);

    /// <summary>What the server must do before the agent can connect; null for nothing.</summary>
    public abstract string? FirstStatements(MariadbSettings settings);

    /// <summary>Its own part of <see cref="MariadbPrograms.Arguments"/>.</summary>
    public abstract IEnumerable<string> Options(
        MariadbSettings settings, bool isWhole, IReadOnlyList<string> configured);

    /// <summary>Why a server of this version cannot be used with these settings; empty where it can.</summary>
    public abstract string Refusal(Version version, MariadbSettings settings);

    /// <summary>Why no data can be copied on a host whose server has these options; empty where it can.</summary>
    public abstract string CopyRefusal(IReadOnlyList<string> configured);

    /// <summary>How its data is copied.</summary>
    public abstract IServerCopy CopyFor(MariadbScene scene);

    /// <summary>Reads a switch.</summary>
    protected static bool IsOn(string value) => value is not ("0" or "OFF" or "False");

    /// <summary>Reads why a replica's thread, "IO" or "SQL", does not work.</summary>
    protected static (int Number, string Text) ErrorOf(IReadOnlyDictionary<string, string> said, string thread) => (
        int.Parse(said[$"Last_{thread}_Errno"], CultureInfo.InvariantCulture),
        SafeText.Of(said[$"Last_{thread}_Error"]));

    /// <summary>How many threads apply: with fewer than four a replica falls seconds behind.</summary>
    protected static uint ThreadsOf(string? configured) =>
        uint.TryParse(configured, CultureInfo.InvariantCulture, out var own) && own > 4 ? own : 4;

    /// <summary>Makes the user of replicas, with these rights.</summary>
    protected static string UserText(MariadbSettings settings, string rights)
    {
        var user = $"{MariadbSession.Quoted(settings.ReplicationUser)}@'%'";
        return $"create user if not exists {user} identified by {MariadbSession.Quoted(settings.ReplicationPassword ?? "")}; "
            + $"grant {rights} on *.* to {user}";
    }
}
