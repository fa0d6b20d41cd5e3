using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Api.Views;

/// <summary>Adds what a cluster stores for a file although the file lacks it.</summary>
/// <remarks>These defaults are stored, unlike the <see cref="AgentDefaults"/>, because they are safe only for a new
/// resource. A rollback or a restore therefore does not get them.</remarks>
internal static class FileCompletion
{
    public static Configuration Of(Configuration present, Configuration file) => CheckAttributes.WithUsers(
        present, GeneratedPasswords.AddTo(present, EditedConfiguration.WithCibadminConstraints(present, file)));
}
