using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Records;

/// <summary>How soon a host fell silent in its last fencing test. An agent runs longer, because it waits for the
/// device's confirmation, and switches the host on again.</summary>
/// <param name="Target">The host.</param>
/// <param name="RequestId">The test's fencing request.</param>
/// <param name="SilentAt">When its heartbeats were first missed, in Unix seconds.</param>
public sealed record PowerOffTime(string Target, string RequestId, long SilentAt) : OptionRecord<PowerOffTime>;
