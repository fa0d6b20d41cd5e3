namespace Ha.InformationBase.Records;

/// <summary>What ran on both nodes of a pair when they met again. It is a stored format.</summary>
/// <param name="Since">When the reporting node continued alone, in Unix seconds.</param>
/// <param name="Until">When its peer returned.</param>
/// <param name="Resources">The resources that were running, or promoted, on both nodes.</param>
public sealed record DoubleRun(long Since, long Until, string[] Resources);
