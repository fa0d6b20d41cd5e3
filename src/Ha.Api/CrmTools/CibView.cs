using System.Xml.Linq;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Layout;

namespace Ha.Api.CrmTools;

/// <summary>Shows the cluster as Pacemaker's XML.</summary>
internal static class CibView
{
    /// <summary>Returns the XML with all settings, in the order of the configuration and with generated IDs.</summary>
    public static string Generated(Cib cib, CibDialect dialect = CibDialect.Pacemaker21)
    {
        var view = RecordRegistry.WithoutRecords(PacemakerView.Of(cib));
        return CibXmlWriter.Write(
            view with { Configuration = PacemakerView.WithoutDefaultOperations(view.Configuration) }, dialect);
    }

    /// <summary>Returns the change that makes the tools show a configuration as it was written, or null.</summary>
    public static CibChange? StoreLayout(Configuration configuration, XElement written) => CibLayout.Store(
        configuration, written, XElement.Parse(Generated(Cib.Empty with { Configuration = configuration })));

    /// <summary>Does the same for the configuration that results from some changes.</summary>
    public static CibChange? StoreLayout(Cib cib, IEnumerable<CibChange> changes, XElement written) => StoreLayout(
        changes.Aggregate(cib, (state, change) => CibChanges.Apply(state, change).Cib).Configuration, written);
}
