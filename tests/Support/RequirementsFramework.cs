using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Ha.Testing;

/// <summary>xunit with support for <see cref="RequiresAttribute"/>. xunit 2 takes a skip reason only from the [Fact] or
/// [Theory] attribute itself, so a separate attribute has to be evaluated during discovery.</summary>
internal sealed class RequirementsFramework(IMessageSink sink) : XunitTestFramework(sink)
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink sink)
        : XunitTestFrameworkDiscoverer(assembly, sources, sink)
    {
        protected override bool FindTestsForMethod(
            ITestMethod testMethod, bool includeSourceInformation, IMessageBus messageBus,
            ITestFrameworkDiscoveryOptions discoveryOptions)
        {
            if (SkipReason(testMethod) is not { } reason)
            {
                return base.FindTestsForMethod(testMethod, includeSourceInformation, messageBus, discoveryOptions);
            }

            var skipped = new XunitSkippedDataRowTestCase(
                DiagnosticMessageSink, discoveryOptions.MethodDisplayOrDefault(),
                discoveryOptions.MethodDisplayOptionsOrDefault(), testMethod, reason);
            return ReportDiscoveredTestCase(skipped, includeSourceInformation, messageBus);
        }

        private static string? SkipReason(ITestMethod test)
        {
            var method = test.Method.ToRuntimeMethod();
            if (!method.IsDefined(typeof(FactAttribute)))
            {
                return null;
            }

            return test.TestClass.Class.ToRuntimeType().GetCustomAttributes<RequiresAttribute>()
                .Concat(method.GetCustomAttributes<RequiresAttribute>())
                .SelectMany(attribute => attribute.Needs)
                .Select(Requirements.WhyMissing)
                .FirstOrDefault(reason => reason is not null);
        }
    }
}
