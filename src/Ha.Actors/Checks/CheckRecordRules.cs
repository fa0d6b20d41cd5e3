using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Actors.Checks;

/// <summary>Decides what a node writes to the <see cref="CheckRecord"/> of a resource that it runs. Pure
/// functions.</summary>
/// <remarks>The record changes when a new check or program first passes, and when an outage begins or ends.</remarks>
internal static class CheckRecordRules
{
    /// <summary>The readiness report shows the program of a run by this time after its start.</summary>
    public static readonly TimeSpan ProgramKnownAfter = TimeSpan.FromSeconds(20);

    /// <summary>Returns the record that should be stored, or null for none.</summary>
    /// <param name="isProgramDue">True once in each run. Files that are installed later are not what runs.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static CheckRecord? Next(Cib cib, string self, CheckedRun run, bool isProgramDue, long now)
    {
        var (stored, program) = (CheckRecord.Of(cib, run.Id), CheckRecord.ProgramOf(cib, self, run.Id));
        var passed = new CheckRecord(
            CheckRecord.DigestOf(run.Check), (long)run.Check.Timeout.TotalMilliseconds, program);
        var known = stored?.Check == passed.Check ? stored : run.HasPassed ? passed : null;
        return (CheckRules.VerdictOf(cib, self, run), known) switch
        {
            (CheckVerdict.Untested, _) => stored ?? new("", 0, ""),
            (_, null) => stored,
            _ when run.Streak.IsPassing => WithoutFailure(known, cib, self, run.Id) with
            {
                TimeoutMs = passed.TimeoutMs, Program = isProgramDue && program.Length > 0 ? program : known.Program,
            },
            (CheckVerdict.Failed or CheckVerdict.Rejected, _) when !known.HasFailedOn(self) =>
                known with { FailingOn = $"{known.FailingOn} {self}".TrimStart(), FailedAt = now },
            _ => known,
        };
    }

    private static CheckRecord WithoutFailure(CheckRecord record, Cib cib, string self, string id)
    {
        var others = ServiceSet.Of(cib.Configuration, id) is { IsClone: true }
            ? string.Join(' ', record.FailingOn.Split(' ').Where(node => node != self)) : "";
        return record with { FailingOn = others, FailedAt = others.Length > 0 ? record.FailedAt : 0 };
    }
}
