using Ha.Api.Gate;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>The change that a command line asks for.</summary>
/// <param name="Check">Returns an error if the command names a resource or node that is not in the CIB; otherwise
/// null.</param>
/// <param name="Make">Builds the change, given the current time in Unix seconds.</param>
internal sealed record RequestedChange(
    Func<Cib, string?> Check, Func<long, CibChange> Make, Consents Consents, bool IsDryRun);
