using System.Runtime.CompilerServices;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>The fast parser for lrm_rsc_op elements, which make up about 90% of a large CIB. It converts each element
/// directly from bytes to a history entry, without intermediate objects or duplicate strings. For anything unusual (an
/// unknown attribute, an entity, an invalid number), the caller falls back to normal element parsing, which reports the
/// errors.</summary>
/// <param name="texts">The pool for attribute values.</param>
internal sealed class PlainEntryReader(AsciiPool texts)
{
    // The maximum numbers of digits in an integer attribute and in a time attribute. Values of this length cannot
    // overflow when they are converted.
    private const int MaxDigits = 9;
    private const int MaxTimeDigits = 14;

    // Marks an entry without an exit code. No agent returns this value.
    private const int NoExitCode = -1;

    // The maximum length of an attribute value that is cached for comparison with the next entry.
    private const int KnownBytes = 48;

    private static readonly byte[][] s_names = [.. Enumerable.Range(0, (int)Field.MigrateTarget + 1)
        .Select(field => Encoding.ASCII.GetBytes($" {NameOf((Field)field)}=\""))];

    private readonly int[] _starts = new int[s_names.Length];
    private readonly int[] _lengths = new int[s_names.Length];

    // A cache of each attribute's most recent value: its bytes including the closing quote, their length, and the
    // string if one was created.
    private readonly byte[] _known = new byte[s_names.Length * KnownBytes];
    private readonly int[] _knownLengths = new int[s_names.Length];
    private readonly string?[] _latest = new string?[s_names.Length];

    // For each attribute, the attribute that followed it in the previous entry; that one is tried first. The extra last
    // element predicts the first attribute of an entry.
    private readonly Field[] _next = new Field[s_names.Length + 1];
    private string _owner = "";
    private uint _found;

    private enum Field
    {
        Id,
        OperationKey,
        Operation,
        DebugOrigin,
        FeatureSet,
        TransitionKey,
        TransitionMagic,
        ExitReason,
        OnNode,
        CallId,
        ExitCode,
        Status,
        Interval,
        LastChange,
        LastRun,
        ExecTime,
        QueueTime,
        Digest,
        ForceRestart,
        RestartDigest,
        SecureParameters,
        SecureDigest,
        MigrateSource,
        MigrateFrom,
        MigrateTarget,
    }

    /// <summary>The bytes that every lrm_rsc_op element starts with.</summary>
    public static ReadOnlySpan<byte> Prefix => "<lrm_rsc_op "u8;

    /// <summary>Parses the entry at the start of <paramref name="text"/>.</summary>
    /// <param name="text">The input, which may be incomplete or contain unsupported syntax.</param>
    /// <param name="origin">The entry's source position.</param>
    /// <param name="length">The number of bytes consumed.</param>
    /// <returns>Null if the entry needs normal element parsing.</returns>
    public HistoryEntry? TryRead(ReadOnlySpan<byte> text, Origin origin, out int length)
    {
        length = FindAttributes(text);
        if (length == 0 || !Has(Field.Id) || !Has(Field.Operation) || _lengths[(int)Field.Operation] == 0)
        {
            return null;
        }

        var areNumbers = TryNumber(text, Field.Interval, 0, out var interval)
            & TryNumber(text, Field.CallId, 0, out var callId)
            & TryNumber(text, Field.Status, (int)OperationStatus.Unknown, out var status)
            & TryNumber(text, Field.ExitCode, NoExitCode, out var exitCode)
            & TryNumber(text, Field.LastChange, 0, out var lastChange)
            & TryNumber(text, Field.LastRun, 0, out var lastRun)
            & TryNumber(text, Field.ExecTime, 0, out var execTime)
            & TryNumber(text, Field.QueueTime, 0, out var queueTime);
        if (!areNumbers || status is < (int)OperationStatus.Unknown or > (int)OperationStatus.NoSecrets)
        {
            return null;
        }

        var id = Text(text, Field.Id)!;
        var key = KeyOf(Value(text, Field.TransitionKey));
        return new HistoryEntry
        {
            Id = id,
            Operation = Text(text, Field.Operation)!,
            OperationKey = Text(text, Field.OperationKey) ?? "",
            Interval = TimeSpan.FromMilliseconds(interval),
            CallId = (int)callId,
            Status = (OperationStatus)status,
            ExitCode = (int)exitCode,
            Key = key,
            Magic = MagicOf(Value(text, Field.TransitionMagic), Value(text, Field.TransitionKey), key),
            OnNode = Text(text, Field.OnNode) ?? "",
            ExitReason = Text(text, Field.ExitReason) ?? "",
            LastChange = lastChange,
            LastRun = lastRun,
            ExecTimeMs = execTime,
            QueueTimeMs = queueTime,
            Digest = Text(text, Field.Digest),
            RestartDigest = Text(text, Field.RestartDigest),
            ForceRestart = Text(text, Field.ForceRestart),
            SecureDigest = Text(text, Field.SecureDigest),
            SecureParameters = Text(text, Field.SecureParameters),
            MigrateSource = Text(text, Field.MigrateSource) ?? Text(text, Field.MigrateFrom),
            MigrateTarget = Text(text, Field.MigrateTarget),
            FeatureSet = Text(text, Field.FeatureSet) ?? "",
            Origin = origin with { ElementId = id },
        };
    }

    private static string NameOf(Field field) => field switch
    {
        Field.Id => "id",
        Field.OperationKey => "operation_key",
        Field.Operation => "operation",
        Field.DebugOrigin => "crm-debug-origin",
        Field.FeatureSet => "crm_feature_set",
        Field.TransitionKey => "transition-key",
        Field.TransitionMagic => "transition-magic",
        Field.ExitReason => "exit-reason",
        Field.OnNode => "on_node",
        Field.CallId => "call-id",
        Field.ExitCode => "rc-code",
        Field.Status => "op-status",
        Field.Interval => "interval",
        Field.LastChange => "last-rc-change",
        Field.LastRun => "last-run",
        Field.ExecTime => "exec-time",
        Field.QueueTime => "queue-time",
        Field.Digest => "op-digest",
        Field.ForceRestart => "op-force-restart",
        Field.RestartDigest => "op-restart-digest",
        Field.SecureParameters => "op-secure-params",
        Field.SecureDigest => "op-secure-digest",
        Field.MigrateSource => "migrate_source",
        Field.MigrateFrom => "migrate_from",
        _ => "migrate_target",
    };

    // Records the offset and length of each attribute value, and allows a space before "/>". Returns the element's
    // length, or 0 if it has an unknown attribute or a value that is not plain ASCII.
    private int FindAttributes(ReadOnlySpan<byte> text)
    {
        _found = 0;
        var at = Prefix.Length - 1;
        var before = s_names.Length;
        while (at + 1 < text.Length && text[at] == ' ')
        {
            var field = _next[before];
            var name = s_names[(int)field];
            if (!text[at..].StartsWith(name))
            {
                if (!TryFind(text[at..], out field))
                {
                    at++;
                    break;
                }

                name = s_names[(int)field];
                _next[before] = field;
            }

            at += name.Length;
            var length = LengthOfValue(text[at..], field);
            if (length < 0 || Has(field))
            {
                return 0;
            }

            _found |= 1u << (int)field;
            _starts[(int)field] = at;
            _lengths[(int)field] = length;
            at += length + 1;
            before = (int)field;
        }

        return at + 1 < text.Length && text[at] == '/' && text[at + 1] == '>' ? at + 2 : 0;
    }

    // Returns the length of the attribute value at the start of the text. Returns -1 if the value contains an entity, a
    // '<' or a byte that is not printable ASCII, or if its closing quote is missing. Most values equal those of the
    // previous entry, so the cached value is compared first, which saves a scan.
    private int LengthOfValue(ReadOnlySpan<byte> text, Field field)
    {
        var known = _known.AsSpan((int)field * KnownBytes, KnownBytes);
        ref var knownLength = ref _knownLengths[(int)field];
        if (knownLength > 0 && text.StartsWith(known[..knownLength]))
        {
            return knownLength - 1;
        }

        var length = text.IndexOfAny(PlainXmlSource.EndOfValue);
        if (length < 0 || text[length] != '"')
        {
            return -1;
        }

        _latest[(int)field] = null;
        knownLength = length < KnownBytes ? length + 1 : 0;
        text[..knownLength].CopyTo(known);
        return length;
    }

    private static bool TryFind(ReadOnlySpan<byte> text, out Field field)
    {
        for (var index = 0; index < s_names.Length; index++)
        {
            if (text.StartsWith(s_names[index]))
            {
                field = (Field)index;
                return true;
            }
        }

        field = default;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Has(Field field) => (_found & (1u << (int)field)) != 0;

    private ReadOnlySpan<byte> Value(ReadOnlySpan<byte> text, Field field) =>
        Has(field) ? text.Slice(_starts[(int)field], _lengths[(int)field]) : default;

    private string? Text(ReadOnlySpan<byte> text, Field field) =>
        Has(field) ? _latest[(int)field] ??= texts.Intern(Value(text, field)) : null;

    private bool TryNumber(ReadOnlySpan<byte> text, Field field, long missing, out long number)
    {
        number = missing;
        var isTime = field is Field.LastChange or Field.LastRun or Field.ExecTime or Field.QueueTime or Field.Interval;
        return !Has(field) || TryNumber(Value(text, field), isTime ? MaxTimeDigits : MaxDigits, out number);
    }

    // Parses decimal digits with an optional minus sign.
    private static bool TryNumber(ReadOnlySpan<byte> text, int maxDigits, out long number)
    {
        number = 0;
        var isNegative = !text.IsEmpty && text[0] == '-';
        var digits = isNegative ? text[1..] : text;
        if (digits.IsEmpty || digits.Length > maxDigits)
        {
            return false;
        }

        foreach (var digit in digits)
        {
            if (!char.IsAsciiDigit((char)digit))
            {
                return false;
            }

            number = (number * 10) + (digit - '0');
        }

        number = isNegative ? -number : number;
        return true;
    }

    // Parses a number up to the separator. Leading zeros are rejected, so that formatting the number reproduces the
    // text.
    private static bool TryPart(ref ReadOnlySpan<byte> text, byte separator, out int number)
    {
        number = 0;
        var length = text.IndexOf(separator);
        if (length <= 0 || !TryNumber(text[..length], MaxDigits, out var value))
        {
            return false;
        }

        var digits = text[0] == '-' ? text[1..length] : text[..length];
        if (digits[0] == '0' && length > 1)
        {
            return false;
        }

        number = (int)value;
        text = text[(length + 1)..];
        return true;
    }

    private TransitionKeyValue KeyOf(ReadOnlySpan<byte> text)
    {
        var rest = text;
        if (!TryPart(ref rest, (byte)':', out var action) || !TryPart(ref rest, (byte)':', out var transition)
            || !TryPart(ref rest, (byte)':', out var expected) || rest.IndexOf((byte)':') >= 0)
        {
            return text.IsEmpty ? default : TransitionKeyValue.Of(Encoding.ASCII.GetString(text));
        }

        _owner = Ascii.Equals(rest, _owner) ? _owner : texts.Intern(rest);
        return TransitionKeyValue.Key(action, transition, expected, _owner);
    }

    // The transition-magic is almost always "STATUS:RC;" followed by the transition-key, so the parsed key is reused.
    private static TransitionKeyValue MagicOf(
        ReadOnlySpan<byte> text, ReadOnlySpan<byte> keyText, TransitionKeyValue key)
    {
        var rest = text;
        return key.HasParts && TryPart(ref rest, (byte)':', out var status)
            && TryPart(ref rest, (byte)';', out var exitCode) && rest.SequenceEqual(keyText)
            ? key.Magic(status, exitCode)
            : text.IsEmpty ? default : TransitionKeyValue.Of(Encoding.ASCII.GetString(text));
    }
}
