using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Distributions;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Balancing;

/// <summary>Reads and changes the tables of load balancers. Only loading rules needs the nft command. The rest uses
/// netlink, so that watching a table starts no process and a stop succeeds without nft. Source:
/// linux/netfilter/nf_tables.h.</summary>
internal static class Nftables
{
    private const int Subsystem = 10;
    private const int GetTable = (Subsystem << 8) | 1;
    private const int DeleteTable = (Subsystem << 8) | 2;
    private const int GetChain = (Subsystem << 8) | 4;
    private const int GetRule = (Subsystem << 8) | 7;
    private const int GetSet = (Subsystem << 8) | 10;
    private const int GetObject = (Subsystem << 8) | 19;
    private const int BatchBegin = 16;
    private const int BatchEnd = 17;
    private const int TableAttribute = 1;
    private const int SetNameAttribute = 2;
    private const int ChainNameAttribute = 3;

    // About 50,000 rules.
    private const int MaxRulesetBytes = 16 * 1024 * 1024;

    private static readonly string[] s_places = ["/usr/sbin/nft", "/sbin/nft", "/usr/bin/nft"];
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>How to install the nft command on this host.</summary>
    public static string HowToInstall => Distribution.Host.Install(Distribution.Host.Packages.Nftables);

    /// <summary>The error for a host without the nft command.</summary>
    public static string Missing => $"load balancing requires the nft command; {HowToInstall}";

    /// <summary>The path of the nft command; null if it is not installed.</summary>
    public static string? Program => s_places.FirstOrDefault(File.Exists);

    /// <summary>Installs a ruleset, and then deletes what an earlier one left in the table.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static async Task<string> Install(TableName table, Ruleset ruleset)
    {
        var error = await Run(ruleset.Script);

        // Older kernels cannot delete a chain in the transaction that removes the last jump to it. If this fails, the
        // leftovers have no effect.
        if (error.Length == 0 && ruleset.Cleanup(
            Chains(table), NamesIn(table, GetSet, SetNameAttribute), Counters(table).Keys) is [_, ..] cleanup)
        {
            _ = await Run(cleanup);
        }

        return error;
    }

    /// <summary>Returns the host's tables, chains and rules in nft's JSON; none if they cannot be read.</summary>
    public static async Task<JsonArray> ListRuleset() =>
        Program is { } program && await ChildProcess.Run(
            program, [program, "--json", "--terse", "list", "ruleset"], new Dictionary<string, string>(), "", s_timeout,
            CancellationToken.None, MaxRulesetBytes) is { ExitCode: 0, Output.Length: > 0 and < MaxRulesetBytes } end
            ? JsonNode.Parse(end.Output)!["nftables"]!.AsArray() : [];

    /// <summary>Returns the tables of both families. A kernel without nftables has none, and neither has a process
    /// that is not permitted to create one.</summary>
    /// <param name="error">Why the tables are not known; empty if they are.</param>
    public static List<TableName> Tables(out string error)
    {
        const int NotPermitted = 1, Invalid = 22, NoProtocol = 93;
        var (tables, failure) = (new List<TableName>(), 0);
        foreach (var isIpv6 in (bool[])[false, true])
        {
            tables.AddRange(NetlinkMessage.List(
                GetTable, isIpv6, [], table => new TableName(isIpv6, NetlinkMessage.Text(table, TableAttribute)),
                out var code));
            failure = code is 0 or NotPermitted or Invalid or NoProtocol ? failure : code;
        }

        error = failure == 0 ? "" : $"cannot list the nftables tables ({Marshal.GetPInvokeErrorMessage(failure)})";
        return tables;
    }

    /// <summary>Returns a text that changes whenever the table's rules do. It is empty if there are no rules, the table
    /// is dormant or a chain drops packets by default, and null if the rules cannot be read now.</summary>
    public static string? Fingerprint(TableName table)
    {
        var rules = NetlinkMessage.List(
            GetRule, table.IsIpv6, NetlinkMessage.Attribute(TableAttribute, table.Name),
            static rule => Convert.ToBase64String(SHA256.HashData(rule)), out var error);
        return error is not (0 or NetlinkMessage.Absent) ? null
            : IsDormant(table) || HasDropPolicy(table) ? "" : string.Concat(rules);
    }

    /// <summary>Returns the names of a table's chains; none if they cannot be read now.</summary>
    public static List<string> Chains(TableName table) => NamesIn(table, GetChain, ChainNameAttribute);

    /// <summary>Returns the packets of each named counter in a table; none if they cannot be read now.</summary>
    public static Dictionary<string, long> Counters(TableName table)
    {
        const int NameAttribute = 2, DataAttribute = 4, PacketsAttribute = 2;
        var counters = NetlinkMessage.List(
            GetObject, table.IsIpv6, NetlinkMessage.Attribute(TableAttribute, table.Name),
            static item => NetlinkMessage.Find(NetlinkMessage.Find(item, DataAttribute), PacketsAttribute) is
                { Length: sizeof(long) } packets
                ? Tuple.Create(NetlinkMessage.Text(item, NameAttribute), BinaryPrimitives.ReadInt64BigEndian(packets))
                : null,
            out var error);
        return error != 0 ? []
            : counters.DistinctBy(one => one.Item1)
                .ToDictionary(one => one.Item1, one => one.Item2, StringComparer.Ordinal);
    }

    /// <summary>Deletes the tables whose names match.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string Delete(Func<TableName, bool> matches)
    {
        var tables = Tables(out var error);
        foreach (var table in tables.Where(matches))
        {
            using var socket = new NetlinkSocket(protocol: NetlinkMessage.Netfilter);
            var name = NetlinkMessage.Attribute(TableAttribute, table.Name);
            byte[] batch =
            [
                .. NetlinkMessage.Of(BatchBegin, NetlinkMessage.Request, [0, 0, 0, Subsystem]),
                .. NetlinkMessage.Of(
                    DeleteTable, NetlinkMessage.RequestWithAck,
                    [NetlinkMessage.FamilyOf(table.IsIpv6), 0, 0, 0, .. name]),
                .. NetlinkMessage.Of(BatchEnd, NetlinkMessage.Request, [0, 0, 0, Subsystem]),
            ];
            if (socket.Request(batch) is not (0 or NetlinkMessage.Absent) and var code)
            {
                return $"cannot delete the nftables table {table} ({Marshal.GetPInvokeErrorMessage(code)})";
            }
        }

        return error;
    }

    private static bool IsDormant(TableName table)
    {
        const int FlagsAttribute = 2, Dormant = 1;
        return NetlinkMessage.List(
            GetTable, table.IsIpv6, [],
            static item => NetlinkMessage.Find(item, FlagsAttribute) is [_, _, _, var flags] && (flags & Dormant) != 0
                ? NetlinkMessage.Text(item, TableAttribute) : null,
            out _).Contains(table.Name);
    }

    private static bool HasDropPolicy(TableName table)
    {
        const int PolicyAttribute = 5, Drop = 0;
        return NetlinkMessage.List(
            GetChain, table.IsIpv6, [],
            static item => NetlinkMessage.Find(item, PolicyAttribute) is [_, _, _, Drop]
                ? NetlinkMessage.Text(item, TableAttribute) : null,
            out _).Contains(table.Name);
    }

    private static List<string> NamesIn(TableName table, int type, int attribute) => NetlinkMessage.List(
        type, table.IsIpv6, [],
        item => NetlinkMessage.Text(item, TableAttribute) == table.Name ? NetlinkMessage.Text(item, attribute) : null,
        out _);

    private static async Task<string> Run(string script)
    {
        if (Program is not { } program)
        {
            return Missing;
        }

        var end = await ChildProcess.Run(
            program, [program, "-f", "-"], new Dictionary<string, string>(), script, s_timeout, CancellationToken.None);
        return end.ExitCode == 0 ? ""
            : end.TimedOut ? $"nft did not load the rules within {s_timeout.TotalSeconds:0} s"
            : end.SpawnError != 0 ? $"nft cannot be started ({Marshal.GetPInvokeErrorMessage(end.SpawnError)})"
            : $"nft rejected the rules ({SafeText.Of(end.Errors.Trim().Split('\n')[0])})";
    }
}
